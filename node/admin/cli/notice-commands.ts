/** `sealgate notices …` and `sealgate pdf preview`: the texts that the gateway writes to people, and how they look. */
import { writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import type { NoticesService } from '#node/admin/features/policy/notices/notices-service.ts';
import type { TemplatePreview } from '#node/formats/pdf/preview/template-preview.ts';
import { type Command, type CommandContext, needed, outFile, UsageError } from './command.ts';
import { fileOf } from './pdf-commands.ts';

type Templates = Awaited<ReturnType<NoticesService['templates']>>;
type Preview = Awaited<ReturnType<NoticesService['preview']>>;

const reasonOf = ({ options }: CommandContext): string => String(options.reason ?? '');

/** That of the file, or else the one that is set for the domain. */
function sample(context: CommandContext, saved: readonly { domain: string; template: unknown }[]) {
  const { words, options } = context;
  const domain = String(options.domain ?? '*').toLowerCase();
  const inForce = saved.find((row) => row.domain === domain) ?? saved.find((row) => row.domain === '*');
  return {
    domain,
    language: options.language ?? 'en',
    template: words[0] ? fileOf(context) : (inForce?.template ?? {}),
  };
}

const noticesList: Command = {
  usage: 'notices',
  does: 'your own texts of notices by mail domain, as YAML, and the words that may stand in braces',
  async run({ admin, print }) {
    const all = await admin.query<Templates>('notices.templates');
    const words = Object.entries(all.words).map(
      ([kind, names]) => `# ${kind}: ${names.map((name) => `{${name}}`).join(' ')}`,
    );
    const texts = all.templates.map(({ domain, template }) => stringify({ [domain]: template }).trimEnd());
    print(all, [
      ...words,
      ...(texts.length > 0 ? texts : ['# no texts of your own: the built-in ones are used']),
    ]);
    return true;
  },
};

const noticesPreview: Command = {
  usage: 'notices preview [FILE] --kind KIND [--domain DOMAIN] [--language en|de|nl|fr]',
  does: 'a notice as people would read it: with the texts of a YAML file, or those that are set',
  options: ['kind', 'domain', 'language'],
  async run(context) {
    const kind = needed(context, 'kind');
    const { templates } = await context.admin.query<Templates>('notices.templates');
    const preview = await context.admin.change<Preview>('notices.preview', {
      ...sample(context, templates),
      kind,
    });
    const problems = preview.problems.map(
      (one) => `! ${one.language}, ${one.kind}: {${one.word}} is ${one.problem}`,
    );
    context.print(preview, [preview.subject, '', preview.text, ...problems]);
    return problems.length === 0;
  },
};

const noticesSet: Command = {
  usage: 'notices set FILE --domain DOMAIN [--reason TEXT]',
  does: 'sets the texts of notices for a mail domain, from a YAML file; `*` is for all other domains',
  options: ['domain', 'reason'],
  async run(context) {
    const domain = needed(context, 'domain');
    await context.admin.change('notices.setTemplate', {
      domain,
      template: fileOf(context),
      reason: reasonOf(context),
    });
    context.print({ domain }, ['done']);
    return true;
  },
};

const noticesRemove: Command = {
  usage: 'notices remove DOMAIN [--reason TEXT]',
  does: 'this mail domain gets the same texts as all others again',
  options: ['reason'],
  async run(context) {
    const [domain] = context.words;
    if (!domain) throw new UsageError('a mail domain is needed');
    await context.admin.change('notices.removeTemplate', { domain, reason: reasonOf(context) });
    context.print({ domain }, ['removed']);
    return true;
  },
};

const pdfPreview: Command = {
  usage:
    'pdf preview [FILE] --sheet cover|last|mail|notice|invitation [--domain DOMAIN] [--language en|de|nl|fr] [--out FILE]',
  does: 'how a template looks: that of a YAML file, or the one that is set. `cover` and `last` are written to --out as SVG',
  options: ['sheet', 'domain', 'language', 'out'],
  async run(context) {
    const sheet = needed(context, 'sheet');
    const saved = await context.admin.query<{ domain: string; template: unknown }[]>('pdf.templates');
    const preview = await context.admin.change<TemplatePreview>('pdf.preview', {
      ...sample(context, saved),
      sheet,
    });
    if (preview.kind === 'text') context.print(preview, [preview.subject, '', preview.text]);
    else {
      const out = outFile(context);
      writeFileSync(out, preview.svg);
      context.print({ out }, [`written to ${out}`]);
    }
    return true;
  },
};

export const NOTICE_COMMANDS: Readonly<Record<string, Command>> = {
  'pdf preview': pdfPreview,
  notices: noticesList,
  'notices preview': noticesPreview,
  'notices set': noticesSet,
  'notices remove': noticesRemove,
};
