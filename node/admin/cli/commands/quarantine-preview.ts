/** `sealgate quarantine preview` and `previews`: reading a quarantined message, and the setting that allows it. */
import { MAIN_FIELDS, type PreviewPart } from '#domain/mail/quarantine/message-preview.ts';
import texts from '#locales/en/admin/messages.json' with { type: 'json' };
import { matchShortId } from '#node/admin/server/api/short-id.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  optionalArg,
  reason,
  reasonRequired,
  requireOption,
  UsageError,
} from '../core/command.ts';
import { indent, type Lines, singleLines } from '../core/output.ts';
import { oneOf } from '../core/values.ts';

/** Every line of content is quoted, so that a message cannot imitate a heading or a warning. */
function formatPart({ kind, depth, name, type, sizeBytes, text, isCut, unreadable }: PreviewPart): Lines {
  const label = texts.preview.kind[kind];
  return [
    '',
    indent('  '.repeat(depth), [
      singleLines(`${name === '' ? label : `${label}: ${name}`} (${type}, ${sizeBytes} bytes)`),
      unreadable.map((cause) => `!  ${texts.preview.unreadable[cause]}`),
      text !== '' && text.split('\n').map((line) => `| ${line.replaceAll('\t', '  ')}`),
      isCut && `!  ${texts.preview.textCut}`,
    ]),
  ];
}

export const previewCommands: Commands = {
  'quarantine preview': command({
    summary: "Show a message's header, text and attachments as plain text",
    details: 'Previews must be turned on, and each one is recorded in the audit log.',
    args: { id: arg('ID') },
    options: { allHeaders: flag('Show every header field'), reason },
    async run({ api, print }, { id, allHeaders, reason }) {
      const { rows } = await api.queue.heldEverywhere.query({ search: id });
      const candidates = rows.map(({ holdId, recipients }) => ({ id: holdId, recipients }));
      const ids = matchShortId(id, candidates).map((match) => match.id);
      if (ids.length > 1)
        throw new UsageError(`${id} matches several entries; specify one of them: ${ids.join(' ')}`);
      const preview = await api.queue.preview.mutate({ holdId: ids[0] ?? id, reason });
      const fields = preview.fields.filter(
        ({ name }) => allHeaders || MAIN_FIELDS.includes(name.toLowerCase()),
      );
      print(
        preview,
        preview.isDecrypted && `!  ${texts.preview.decrypted}`,
        singleLines(fields.map(({ name, value }) => `${name}: ${value}`)),
        preview.parts.map(formatPart),
        preview.isCut && ['', `!  ${texts.preview.cut}`],
      );
    },
  }),

  'quarantine previews': command({
    summary: 'Show whether messages can be previewed, or turn previews on or off',
    args: { state: optionalArg(oneOf(['on', 'off'])) },
    options: { reason: reasonRequired('with on or off') },
    async run({ api, print }, { state, reason }) {
      if (state)
        await api.queue.setPreview.mutate({
          enabled: state === 'on',
          reason: requireOption(reason, 'reason'),
        });
      const settings = await api.queue.previewSettings.query();
      print(settings, `Message previews are ${settings.enabled ? 'on' : 'off'}.`);
    },
  }),
};
