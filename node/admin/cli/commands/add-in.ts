/** `sealgate add-in`: the add-in for Outlook and Thunderbird. */
import type { AddInProblem } from '#domain/admin/configuration-check/configuration-check.ts';
import texts from '#locales/en/admin/system.json' with { type: 'json' };
import { arg, type Commands, command, optionalReason } from '../core/command.ts';
import { oneOf } from '../core/values.ts';

const REMEDIES: Readonly<Record<AddInProblem, string>> = {
  off: "config set portal '{address: 0.0.0.0, port: 8443}'",
  noUrl: 'pdf set-policy',
  loopbackUrl: 'pdf set-policy',
  logFormat: 'add-in preview on',
  loopback: 'config set portal',
  noCertificate: 'system certificates',
  mismatch: 'system certificates',
  untrusted: 'system certificates',
};

const describeProblem = (problem: AddInProblem | null) =>
  problem !== null && [`!  ${texts.addIn.problem[problem]}`, `   Next: sealgate ${REMEDIES[problem]}`];

export const commands: Commands = {
  'add-in show': command({
    summary: 'Show the download URLs of the add-in, and what it still needs',
    async run({ api, print }) {
      const { downloads, problem } = await api.addIn.status.query();
      const { enabled } = await api.addIn.previewSettings.query();
      print(
        { downloads, problem, preview: enabled },
        downloads !== null && [`Outlook      ${downloads.outlook}`, `Thunderbird  ${downloads.thunderbird}`],
        `Preview      ${enabled ? 'on' : 'off'}`,
        describeProblem(problem),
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
      const { problem } = await api.addIn.status.query();
      print({ enabled, problem }, `The preview is ${state}.`, enabled && describeProblem(problem));
    },
  }),
};
