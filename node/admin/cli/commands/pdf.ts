/** `sealgate pdf`: passwords, policy and templates of PDF messages. A pair is one sender and one recipient, who share a PDF password. */

import { readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import type { Input } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  option,
  optionalArg,
  optionalReason,
  reason,
  required,
  requireOption,
  search,
  UsageError,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, table } from '../core/output.ts';
import { fetchPages, listOptions, printPage } from '../core/paging.ts';
import { number, orEmpty, outputFile, serverValidated, valueType, yamlFile } from '../core/values.ts';
import { importPdfPasswordsCommand } from './bulk-import.ts';
import { findTemplate, previewOptions, templateDomain } from './notices.ts';

type Template = Input<'pdf.setTemplate'>['template'];

const recipient = arg('RECIPIENT');
const sender = option('ADDRESS', 'Sender; not needed if one password serves all senders', '*');

/** The format is detected from the content, not from the file name. */
export const logoFile = valueType('FILE', (path) => {
  const bytes = readFileSync(path);
  const isPng = bytes.subarray(1, 4).toString('latin1') === 'PNG';
  if (!isPng && !(bytes[0] === 0xff && bytes[1] === 0xd8))
    throw new UsageError(`${path} is not a PNG or JPEG file`);
  return { type: isPng ? 'image/png' : 'image/jpeg', base64: bytes.toString('base64') } as const;
});

export const commands: Commands = {
  'pdf list': command({
    summary: 'List pairs of sender and recipient, and the state of their passwords',
    options: {
      search,
      ...listOptions({
        sender: 'sender',
        recipient: 'recipient',
        partner: 'recipient',
        state: 'state',
        since: 'sinceMs',
      }),
    },
    supportsAt: true,
    async run({ api, print }, input) {
      const page = await fetchPages(input, api.pdf.pairs.query);
      printPage(print, page, {
        sender: (r) => r.sender,
        recipient: (r) => r.recipient,
        state: (r) => (r.lockedUntilMs === null ? r.state : `${r.state}, locked`),
        origin: (r) => r.origin,
        since: (r) => formatTime(r.sinceMs),
        expires: (r) => formatTime(r.expiresAtMs),
      });
    },
  }),

  'pdf history': command({
    summary: "List a pair's passwords by number, newest first",
    args: { recipient },
    options: { sender },
    supportsAt: true,
    async run({ api, json, print }, input) {
      const pair = await api.pdf.pair.query({ ...input, confirmAbsence: !json });
      print(
        pair,
        pair
          ? table(pair.history, {
              number: (p) => p.number,
              origin: (p) => p.origin,
              since: (p) => formatTime(p.sinceMs),
              until: (p) => formatTime(p.untilMs),
            })
          : 'There is no password for this pair.',
      );
      return pair !== null;
    },
  }),

  'pdf show-password': command({
    summary: 'Show a password; this is recorded in the audit log',
    args: { recipient },
    options: {
      sender,
      number: required(number, 'Its number in `pdf history`'),
      reason,
    },
    async run({ api, print }, input) {
      const { password } = await api.pdf.show.mutate(input);
      print({ password }, password);
    },
  }),

  'pdf import-passwords': importPdfPasswordsCommand,

  'pdf reset': command({
    summary: "Use a new password for the pair's next message",
    args: { recipient },
    options: { sender, reason },
    run: mutate((api) => api.pdf.reset, 'done', { done: true }),
  }),

  'pdf resend-notice': command({
    summary: 'Send the password to the sender again',
    args: { recipient },
    options: { sender, reason: optionalReason },
    run: mutate((api) => api.pdf.resendNotice, 'done', { done: true }),
  }),

  'pdf unlock': command({
    summary: 'Unlock a recipient after too many failed sign-ins',
    args: { recipient },
    options: { sender, reason },
    run: mutate((api) => api.pdf.unlock, 'done', { done: true }),
  }),

  'pdf policy': command({
    summary: 'Print the PDF policy as YAML',
    details: 'Also prints the key with which the delivery service (messenger) verifies requests.',
    supportsAt: true,
    async run({ api, print }) {
      const result = await api.pdf.policy.query();
      print(result, stringify(result.policy).trimEnd(), `# messenger key: ${result.messengerKey}`);
    },
  }),

  'pdf set-policy': command({
    summary: 'Replace the PDF policy with a YAML file',
    details: 'Omitted settings are reset to their defaults, except `singleSignIn`, which keeps its value.',
    args: { policy: arg(yamlFile<Input<'pdf.setPolicy'>['policy']>()) },
    options: { reason: optionalReason },
    run: mutate((api) => api.pdf.setPolicy, 'done', { done: true }),
  }),

  'pdf set-portal-url': command({
    summary: "Set the reply portal's public URL, and keep the rest of the PDF policy",
    details: 'The value - removes the URL.',
    args: { url: arg('URL') },
    options: { reason: optionalReason },
    async run({ api, print }, { url, reason }) {
      const { policy } = await api.pdf.policy.query();
      const portalUrl = url === '-' ? null : url;
      await api.pdf.setPolicy.mutate({ policy: { ...policy, portalUrl }, reason });
      print({ portalUrl }, 'done');
    },
  }),

  'pdf templates': command({
    summary: 'Print the templates by mail domain as YAML, without their logos',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.pdf.templates.query();
      const entries = rows.map(({ domain, template }) => [
        domain,
        { ...template, logo: template.logo?.type ?? null },
      ]);
      print(rows, stringify(Object.fromEntries(entries)).trimEnd());
    },
  }),

  'pdf preview': command({
    summary: 'Preview the saved template, or the one in a YAML file',
    args: { file: optionalArg(orEmpty(yamlFile<Template>())) },
    options: {
      sheet: required(serverValidated(['cover', 'last', 'mail', 'notice', 'invitation']), 'Part to preview'),
      ...previewOptions,
      out: option(outputFile, 'SVG file to write; required for cover and last'),
    },
    async run({ api, print }, { file, sheet, language, out, ...input }) {
      const domain = input.domain.toLowerCase();
      const templates = await api.pdf.templates.query();
      const preview = await api.pdf.preview.mutate({
        domain,
        language,
        template: file ?? findTemplate(templates, domain) ?? {},
        sheet,
      });
      if (preview.kind === 'text') return print(preview, preview.subject, '', preview.text);
      writeFileSync(requireOption(out, 'out'), preview.svg);
      print({ out }, `written to ${out}`);
    },
  }),

  'pdf set-template': command({
    summary: "Set a domain's PDF template from a YAML file",
    details:
      'Omitted fields are reset, except `contact`, `webmailUrl` and `portalUrl`, which keep their values.',
    args: { template: arg(yamlFile<Template>()) },
    options: { domain: templateDomain, logo: option(logoFile, 'PNG or JPEG logo'), reason: optionalReason },
    async run({ api, print }, { template, logo, domain, reason }) {
      await api.pdf.setTemplate.mutate({ domain, template: { ...template, ...(logo && { logo }) }, reason });
      print({ domain }, 'done');
    },
  }),

  'pdf remove-template': command({
    summary: "Reset a domain's PDF template",
    args: { domain: arg('DOMAIN') },
    options: { reason: optionalReason },
    run: mutate((api) => api.pdf.removeTemplate, 'removed'),
  }),

  'pdf stats': command({
    summary: 'Count passwords by state and origin, and recently created ones',
    supportsAt: true,
    async run({ api, print }) {
      const stats = await api.pdf.statistics.query();
      const counts = Object.entries({
        pairs: stats.pairs,
        ...stats.byState,
        ...stats.byOrigin,
        locked: stats.lockedAccounts,
      });
      const created = stats.perDay.reduce((sum, day) => sum + day.passwords, 0);
      print(
        stats,
        table(counts, { category: ([name]) => name, count: ([, count]) => count }),
        `${created} passwords in ${stats.perDay.length} days`,
      );
    },
  }),
};
