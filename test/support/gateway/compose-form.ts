/** Builds the submission of a webmail compose form, with the typed text and selected files. */
import assert from 'node:assert/strict';
import type { Visitor } from './webmail-stage.ts';

interface ComposeForm {
  readonly form: FormData;
  readonly action: string;
  readonly page: string;
}

export async function filledForm(
  visitor: Visitor,
  path: string,
  typed: Record<string, string>,
  files: Record<string, Uint8Array> = {},
): Promise<ComposeForm> {
  const page = await (await visitor.get(path)).text();
  const html = /<form[^>]*id="reply"[\s\S]*?<\/form>/.exec(page)?.[0] ?? assert.fail(page);
  const form = new FormData();
  for (const [input] of html.matchAll(/<input[^>]*>/g)) {
    const [, name = ''] = / name="([^"]*)"/.exec(input) ?? [];
    const [, value = ''] = / value="([^"]*)"/.exec(input) ?? [];
    const isOn = !input.includes('checkbox') || input.includes(' checked');
    if (name !== 'file' && isOn && !(name in typed)) form.append(name, value);
  }
  for (const [name, value] of Object.entries(typed)) form.append(name, value);
  for (const [name, bytes] of Object.entries(files)) form.append('file', new Blob([bytes.slice()]), name);
  const [, action = ''] = / action="([^"]*)"/.exec(html) ?? [];
  return { form, action: action.replace(/^\./, '').replaceAll('&amp;', '&'), page };
}
