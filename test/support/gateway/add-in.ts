/** A gateway that serves the mail add-in, and a client for its API. */

import assert from 'node:assert/strict';
import type { Draft, Preview } from '#node/partners/add-in/port.ts';
import { freePort } from '../free-port.ts';
import { type CapturedMail, decodeQuotedPrintable } from './mail-catcher.ts';
import { addOurDomain } from './our-domain.ts';
import { type Gateway, runGateway } from './run-gateway.ts';
import { until } from './until.ts';

export interface AddInClient {
  /** The add-in's URL, with a trailing slash. */
  readonly base: string;
  post(name: string, body: unknown, token?: string): Promise<Response>;
  /** Waits for the newest code among the emails after the first `skip` that the gateway delivered. */
  awaitCode(address: string, skip?: number): Promise<string>;
  /** Returns the token. */
  signIn(address: string): Promise<string>;
  preview(token: string, draft: Partial<Draft> & Pick<Draft, 'from'>): Promise<Preview>;
}

const PREVIEW_ATTEMPTS = 5;

export const EMPTY_DRAFT = { to: [], cc: [], bcc: [], subject: 'Hello', encrypt: false } as const;

export function addInClient(
  gateway: { readonly delivered: readonly Pick<CapturedMail, 'recipients' | 'text'>[]; output(): string },
  base: string,
): AddInClient {
  const post: AddInClient['post'] = (name, body, token) =>
    fetch(`${base}api/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
      body: JSON.stringify(body),
    });

  async function postExpectingSuccess<Result>(name: string, body: unknown, token?: string): Promise<Result> {
    let response = await post(name, body, token);
    // A preview has two seconds, which a busy machine can miss.
    for (
      let attempt = 1;
      name === 'preview' && response.status === 503 && attempt < PREVIEW_ATTEMPTS;
      attempt += 1
    )
      response = await post(name, body, token);
    const text = await response.text();
    assert.ok(response.ok, `${name}: ${text}\n${gateway.output()}`);
    return JSON.parse(text);
  }

  async function awaitCode(address: string, skip = 0): Promise<string> {
    const findCode = (): string | undefined =>
      gateway.delivered
        .slice(skip)
        .filter(({ recipients }) => recipients.includes(address))
        .flatMap(({ text }) => /^\s*(\d{4} \d{4})\s*$/m.exec(decodeQuotedPrintable(text))?.[1] ?? [])
        .at(-1);
    await until(
      () => findCode() !== undefined,
      60_000,
      () => `no code for ${address}:\n${gateway.output()}`,
    );
    return findCode()!;
  }

  return {
    base,
    post,
    awaitCode,
    async signIn(address) {
      const skip = gateway.delivered.length;
      await postExpectingSuccess('code', { address });
      const code = await awaitCode(address, skip);
      return (await postExpectingSuccess<{ token: string }>('token', { address, code })).token;
    },
    preview: (token, draft) => postExpectingSuccess('preview', { ...EMPTY_DRAFT, ...draft }, token),
  };
}

/** Starts a gateway with the mail domain example.org, the portal on plain HTTP, and the preview on. */
export async function runAddInGateway(
  settings: Record<string, object | string> = {},
): Promise<AddInClient & { readonly gateway: Gateway }> {
  const port = await freePort();
  const gateway = await runGateway({ ...settings, portal: { address: '127.0.0.1', port } });
  const client = addInClient(gateway, `http://127.0.0.1:${port}/add-in/`);
  try {
    await addOurDomain(gateway, 'example.org');
    await gateway.admin.mutate('addIn.setPreview', { enabled: true });
    const isOn = async (): Promise<boolean> => {
      const response = await client.post('status', { domain: 'example.org' }).catch(() => null);
      return (await response?.text())?.includes('"preview":true') === true;
    };
    await until(isOn, 60_000, () => `the preview is not on:\n${gateway.output()}`);
  } catch (error) {
    await gateway.remove();
    throw error;
  }
  return { ...client, gateway };
}
