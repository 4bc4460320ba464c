/** `sealgate add-in`: the add-in for Outlook and Thunderbird. */
import texts from '#locales/en/admin/system.json' with { type: 'json' };
import type { Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command, optionalReason } from '../core/command.ts';
import { oneOf } from '../core/values.ts';

type Status = Output<'addIn.status'>;

function describeProblems({ problems, suggestion }: Status): string[] {
  const setUrl = `pdf set-portal-url ${suggestion.url}`;
  const upload = 'system upload-certificate portal FILE...';
  const remedies: Record<Status['problems'][number], string> = {
    off: `config set portal '${suggestion.portal}'`,
    noUrl: setUrl,
    loopbackUrl: setUrl,
    webmailUrl: setUrl,
    otherPort: setUrl,
    logFormat: 'add-in preview on',
    loopback: 'config show portal',
    noCertificate: upload,
    mismatch: upload,
    untrusted: upload,
    noRule: 'policy',
  };
  return problems.flatMap((problem) => [
    `!  ${texts.addIn.problem[problem].replace('{{portal}}', suggestion.portal).replace('{{url}}', suggestion.url)}`,
    `   Next: sealgate ${remedies[problem]}`,
  ]);
}

export const commands: Commands = {
  'add-in show': command({
    summary: 'Show the download URLs of the add-in, and what it still needs',
    async run({ api, print }) {
      const status = await api.addIn.status.query();
      const { enabled } = await api.addIn.previewSettings.query();
      const { downloads } = status;
      print(
        { ...status, preview: enabled },
        downloads !== null && [
          `Page for users  ${downloads.page}`,
          `Outlook         ${downloads.outlook}`,
          `Thunderbird     ${downloads.thunderbird}`,
        ],
        `Preview         ${enabled ? 'on' : 'off'}`,
        describeProblems(status),
        downloads !== null && ['', texts.addIn.limits],
      );
    },
  }),

  'add-in preview': command({
    summary: 'Turn the preview for senders on or off',
    details: 'Turning it off signs out all users. The Encrypt button works either way.',
    args: { state: arg(oneOf(['on', 'off'])) },
    options: { reason: optionalReason },
    async run({ api, print }, { state, reason }) {
      const enabled = state === 'on';
      await api.addIn.setPreview.mutate({ enabled, reason });
      const status = await api.addIn.status.query();
      print(
        { enabled, problems: status.problems },
        `The preview is ${state}.`,
        enabled && describeProblems(status),
      );
    },
  }),
};
