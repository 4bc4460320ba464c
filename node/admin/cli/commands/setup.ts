/** `sealgate setup`: the setup wizard without a browser. */

import { stringify } from 'yaml';
import { type PartialAnswers, partialAnswersSchema } from '#domain/admin/setup/first-run.ts';
import { valueAt, valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input, Output } from '#node/admin/client/api.ts';
import { readConfigText } from '#node/platform/config/read-config-text.ts';
import { readYaml, type YamlProblem } from '#node/platform/config/read-yaml.ts';
import { formatAlertLines } from '../core/alert-lines.ts';
import {
  arg,
  type Commands,
  command,
  dryRun,
  flag,
  option,
  optionalReason,
  required,
} from '../core/command.ts';
import { flatten, indent, type Lines } from '../core/output.ts';
import { awaitRestart, describeSettingsOutcome, formatSettingChanges } from './config-outcome.ts';
import { SHORT_NOTES_WARNING } from './policy-template-updates.ts';

type Plan = Output<'setup.plan'>;
type Finding = Output<'setup.check'>[number];

const TONE_LABELS = { good: 'ok     ', calm: 'note   ', warn: 'warning', bad: 'error  ' };

const formatFinding = ({ tone, text }: Finding): string => `${TONE_LABELS[tone]}  ${text}`;
const isError = ({ tone }: Finding): boolean => tone === 'bad';

const WEAK_EVIDENCE_OUTCOMES = {
  unencrypted:
    "is sent unencrypted, so some short notes about a person's health leave readable. To use webmail instead, set encryption.weakEvidence to webmail.",
  webmail: 'goes to webmail, so a few in a hundred ordinary messages need a sign-in.',
};

const RECIPIENT_CHECKS = {
  'look-alike': 'Senders confirm a protected message to a look-alike address or to many visible recipients.',
  'first-contact': 'Senders confirm a protected message to a new address or to many visible recipients.',
  off: null,
};

/** In the API, `tryOut` is demo mode and `book` is a rule set template. */
const listSteps = (plan: Plan): string[] =>
  flatten([
    plan.leavesTryOut && 'Demo mode ends: from now on mail really leaves this machine.',
    plan.addedDomains.map((domain) => `The mail domain ${domain} is added.`),
    plan.removedDomains.map((domain) => `The demo mail domain ${domain} is removed.`),
    plan.removedUsers.map((address) => `The sample user ${address} is removed, with the keys.`),
    plan.removedPartners.map((address) => `The sample key of ${address} is removed.`),
    plan.removedAccounts.map((address) => `The demo webmail account of ${address} is erased.`),
    plan.removedServers.map((name) => `The demo webmail server ${name} is removed.`),
    plan.removesDemoRules && 'The demo rules are removed.',
    plan.company !== null && `External users see the name "${plan.company}".`,
    plan.language !== null &&
      `The language of ${plan.language.domains.join(', ')} is set to ${plan.language.language}.`,
    plan.responsiblePersons !== null &&
      `Responsible for mail from applications and for redirected mail: ${plan.responsiblePersons.join(', ') || 'nobody'}.`,
    plan.inboundChecks !== null &&
      `SPF, DKIM and DMARC checks of incoming mail are turned ${plan.inboundChecks ? 'on' : 'off'}.`,
    plan.webmailUrl !== null &&
      (plan.webmailUrl.after === null
        ? `The demo webmail at ${plan.webmailUrl.before} is removed.`
        : `Notifications link to the built-in webmail at ${plan.webmailUrl.after}`),
    plan.webmailCertificate !== null &&
      `A certificate for ${plan.webmailCertificate.name} is ordered from ${plan.webmailCertificate.directory}`,
    plan.authority !== null && `"${plan.authority}" replaces the CA and all its certificates.`,
    plan.crlUrl !== null && `New certificates name the CRL at ${plan.crlUrl}`,
    plan.book !== null && `The rule set ${plan.book} replaces the published rules.`,
    plan.encryption !== null && 'Rules written from your answers replace the published rules.',
    plan.weakEvidence !== null &&
      `If neither a key nor verified TLS is possible, a doubtful message ${WEAK_EVIDENCE_OUTCOMES[plan.weakEvidence]}`,
    plan.checkRecipients !== null && RECIPIENT_CHECKS[plan.checkRecipients],
  ]);

const formatPlan = (plan: Plan): string[] =>
  flatten([
    listSteps(plan),
    formatSettingChanges(plan.settings),
    plan.findings.map(formatFinding),
    formatAlertLines(plan.problems),
  ]);

const listChanges = (plan: Plan): string[] => [
  ...listSteps(plan),
  ...plan.settings.map(({ name }) => `The setting ${name} changes.`),
];

/** A plan is the difference between the answers and the gateway, so a new one shows what a failed run has left to do. */
async function findProgress(
  api: Api,
  plan: Plan,
  options: Input<'setup.plan'>,
): Promise<Record<'done' | 'remaining', string[]>> {
  await awaitRestart(api, { kind: 'restarting', problem: '' });
  const next = await api.setup.plan.query(options);
  const { authority, crlUrl } = next.findings.some(({ code }) => code === 'ca-kept') ? plan : next;
  const remaining = listChanges({ ...next, authority, crlUrl });
  return { done: listChanges(plan).filter((change) => !remaining.includes(change)), remaining };
}

const formatProgress = ({ done, remaining }: Record<'done' | 'remaining', string[]>): Lines => [
  done.length > 0 ? ['Done:', indent('  ', done)] : 'Nothing was changed.',
  remaining.length > 0 && ['Not done:', indent('  ', remaining), 'To finish, run the same command again.'],
];

/** Reports each mistake with its line. */
function readAnswers(file: string): PartialAnswers {
  const failAt = (problems: readonly YamlProblem[]): CommandFailed =>
    new CommandFailed(problems.map(({ line, message }) => `${file}:${line}: ${message}`).join('\n'));
  const { text, findEncodingLoss } = readConfigText(file);
  const yaml = readYaml(text);
  if ('problems' in yaml) throw failAt(yaml.problems);
  const loss = findEncodingLoss(yaml.value ?? {});
  if (loss !== null) throw new CommandFailed(`${loss.place}: ${loss.problem}`);
  const parsed = partialAnswersSchema.safeParse(yaml.value);
  if (parsed.success) return parsed.data;
  throw failAt(
    parsed.error.issues.map((issue) => ({
      line: yaml.getLine([
        ...issue.path,
        ...(issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : []),
      ]),
      message: `${issue.path.join('.') || '(top)'}: ${valueProblem(issue, valueAt(yaml.value, issue.path))}`,
    })),
  );
}

export const commands: Commands = {
  'setup show': command({
    summary: 'Print the setup answers as YAML, and the settings for your mail server',
    async run({ api, print }) {
      const state = await api.setup.state.query();
      print(
        state,
        indent('# ', [
          state.tryOut && 'This gateway is in demo mode: no mail leaves this machine.',
          Object.keys(state.answers).length === 0 &&
            'No answers yet. Provide them with: sealgate setup load FILE',
          state.inside !== null && `Your mail server sends outgoing mail to ${state.inside}.`,
          indent('  ', state.lines?.split('\n')),
        ]),
        stringify(state.answers).trimEnd(),
      );
    },
  }),

  'setup load': command({
    summary: 'Save the answers in a YAML file',
    details: 'Nothing changes until `setup apply`. See docs/install/first-run.md.',
    args: { file: arg('FILE') },
    async run({ api, print }, { file }) {
      await api.setup.answer.mutate({ answers: readAnswers(file) });
      const { encryption, responsiblePersons } = await api.setup.state.query();
      const choosesContent = encryption && !encryption.always && encryption.content.length > 0;
      const findings = choosesContent ? await api.policy.checkOcr.query() : [];
      print(
        { done: true, findings },
        'saved; test them with: sealgate setup check',
        responsiblePersons.length === 0 &&
          'To name who is responsible for mail from applications and for redirected mail, add: responsiblePersons: [ADDRESS]',
        choosesContent ? SHORT_NOTES_WARNING : [],
        formatAlertLines(findings),
      );
    },
  }),

  'setup check': command({
    summary: 'Test DNS, ports, your mail server and the smart host; sends no mail',
    options: { partner: option('ADDRESS', 'External address to test delivery with') },
    async run({ api, print }, { partner }) {
      const { answers } = await api.setup.state.query();
      const findings = await api.setup.check.mutate({ answers, partner });
      print(findings, findings.length > 0 ? findings.map(formatFinding) : 'there are no answers to test');
      return !findings.some(isError);
    },
  }),

  'setup apply': command({
    summary: 'Configure the gateway from the answers',
    options: {
      leaveDemo: flag('Leave demo mode, which otherwise stays on and opens no port'),
      replaceCa: flag('Replace a CA with an example name even if others may rely on it'),
      dryRun,
      reason: optionalReason,
    },
    async run({ api, json, print }, { leaveDemo, replaceCa, dryRun, reason }) {
      const options = { leaveTryOut: leaveDemo, ...(replaceCa && { replaceCa }) };
      const plan = await api.setup.plan.query(options);
      const lines = formatPlan(plan);
      if (dryRun) {
        print(plan, lines.length > 0 ? lines : 'nothing would change');
        return !plan.findings.some(isError);
      }
      if (!json && lines.length > 0) print(plan, lines);
      const started = await api.setup.carryOut.mutate({ ...options, reason }).catch(async (error: Error) => {
        if (!(error instanceof CommandFailed) || plan.findings.some(isError)) throw error;
        const progress = await findProgress(api, plan, options).then(
          formatProgress,
          () => 'It is not known what was done. To finish, run the same command again.',
        );
        throw new CommandFailed(flatten([error.message, progress]).join('\n'), error.refusal, error.invalid);
      });
      const outcome = await awaitRestart(api, started);
      if (outcome.kind === 'put-back') {
        const progress = await findProgress(api, plan, options);
        print(
          { ...plan, ...outcome, ...progress },
          describeSettingsOutcome(outcome),
          formatProgress(progress),
        );
        return false;
      }
      print(
        { ...plan, ...outcome },
        describeSettingsOutcome(outcome),
        'To see which public CAs are trusted for S/MIME, run: sealgate roots',
        'Recommended: so that no operator can read mail alone, add a second administrator and run: sealgate approvals protect on',
      );
      return true;
    },
  }),

  'setup send-test': command({
    summary: 'Send a test message through your mail server and the gateway',
    options: { from: required('ADDRESS', 'Sender'), to: required('ADDRESS', 'Recipient') },
    async run({ api, print }, { from, to }) {
      const result = await api.setup.sendTestMail.mutate({ sender: from, recipient: to });
      print(result, formatFinding(result.finding), `To follow it: sealgate trace --from ${from} --to ${to}`);
      return result.finding.tone === 'good';
    },
  }),

  'setup dismiss': command({
    summary: 'Stop offering the setup wizard in the admin UI',
    async run({ api, print }) {
      await api.setup.decline.mutate({});
      print({ done: true }, 'done; the wizard is still available under System');
    },
  }),
};
