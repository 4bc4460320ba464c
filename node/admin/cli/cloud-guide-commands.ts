/** `sealgate cloud steps|script|test|bounce`: connects a mail server in the cloud, as the page does. */
import { writeFileSync } from 'node:fs';
import type { AnswerHint } from '#domain/mail/cloud-setup/answer-hints.ts';
import type { GoogleStep } from '#domain/mail/cloud-setup/google-steps.ts';
import type { CloudGuide, CloudScript } from '#node/admin/features/mail/cloud/cloud-guide-service.ts';
import type { CloudServerRow } from '#node/admin/features/mail/cloud/cloud-service.ts';
import type { BounceAnswer } from '#node/admin/features/mail/cloud/cloud-tests.ts';
import type { TestFinding, TestState } from '#node/admin/features/mail/cloud/test-message.ts';
import { cloudServer } from './cloud-commands.ts';
import { type Command, outFile, printable, UsageError } from './command.ts';

const SENT_BEFORE_MS = 30 * 60_000; // As long as new rules in a cloud may take to count.

export const cloudSteps: Command = {
  usage: 'cloud steps NAME',
  does: 'what to do next to connect it; with Google Workspace also the settings to enter there, which hold secret words',
  async run({ admin, words, print }) {
    const server = await cloudServer(admin, words[0]);
    const { name } = server;
    const guide = await admin.query<CloudGuide>('cloudGuide.get', { name });
    const google =
      guide.kind === 'google-workspace'
        ? await admin.change<GoogleStep[]>('cloudGuide.googleSteps', { name })
        : [];
    const lines = stepsOf(server, guide).map(
      ([isDone, text], at) => `${isDone ? 'x' : ' '} ${at + 1}. ${text}`,
    );
    const settings = google.flatMap(({ place, fields }) => [
      '',
      place,
      ...fields.map(({ label, value }) => `  ${label}: ${value}`),
    ]);
    print({ server, guide, google }, [...lines, ...settings]);
    return true;
  },
};

function stepsOf({ name, settings, certificate, passed, returns }: CloudServerRow, guide: CloudGuide) {
  const isExchange = guide.kind === 'exchange-online';
  const { mx } = settings.setup;
  const bounces = settings.wayOut === 'tenant' ? (['in', 'out'] as const) : (['in'] as const);
  const cloud: [boolean, string][] = isExchange
    ? [
        [
          passed['bounce-in'] !== undefined,
          `Check that ${settings.host} is the MX value at admin.microsoft.com, Settings, Domains; if not: sealgate cloud change ${name} --host HOST --reason TEXT`,
        ],
        [certificate !== null, `sealgate cloud certificate ${name} FILE`],
        [
          false,
          `Add ${guide.certificateName ?? 'the name in it'} to your tenant: admin.microsoft.com, Settings, Domains`,
        ],
        [false, `sealgate cloud script ${name} connect --out FILE, and run it in PowerShell`],
      ]
    : [[false, 'Enter the settings below at admin.google.com']];
  const steps: [boolean, string][] = [
    ...cloud,
    [
      passed.arrival !== undefined,
      `Write from a mailbox there to somebody outside, with ${guide.testWord} in the subject; then: sealgate cloud test ${name} out ADDRESS`,
    ],
    ...bounces.map((way): [boolean, string] => [
      passed[`bounce-${way}`] !== undefined,
      `sealgate cloud bounce ${name} ${way} ADDRESS`,
    ]),
    [returns, `sealgate cloud return ${name} on --reason TEXT`],
    [false, `Write from outside to a mailbox there; then: sealgate cloud test ${name} in ADDRESS`],
    [
      false,
      isExchange
        ? 'Run the script again with -SwitchOn'
        : `Remove the expression with ${guide.testWord} from the rules at Google`,
    ],
  ];
  if (mx === 'gateway') steps.push([false, `Let the MX record of your domains name ${guide.gatewayHost}`]);
  return steps;
}

export const cloudScript: Command = {
  usage: 'cloud script NAME connect|undo --out FILE',
  does: 'writes the PowerShell script that connects Exchange Online, or the one that undoes it; it holds secret words',
  options: ['out'],
  async run(context) {
    const [name, what] = context.words;
    if (!name || (what !== 'connect' && what !== 'undo')) throw new UsageError('a name, and connect or undo');
    const out = outFile(context);
    const { text } = await context.admin.change<CloudScript>('cloudGuide.script', { name, what });
    writeFileSync(out, text, { mode: 0o600 });
    context.print({ out }, [`written to ${out}; run it with -WhatIf first`]);
    return true;
  },
};

const FOUND: Readonly<Record<TestState, string>> = {
  nothing:
    'No such mail has come in the last half hour. New rules in a cloud can take that long to count. If the writer got a report with 5.7.1, the tenant ID or the secret word is wrong.',
  'not-proven': 'It came, but the cloud did not say that one of its people wrote it.',
  'on-its-way': 'It is on its way.',
  waits: 'The next server put it off. The gateway tries again by itself.',
  held: 'The gateway holds it.',
  returned: 'It was refused.',
  'sent-back':
    'The way works, but a rule of the gateway returned the mail, as where the recipient has no key.',
  again: 'It came back to the gateway: the rules in the cloud do not see the secret word. Set them up again.',
  passed: 'It went through.',
};

const HINTS: Readonly<Partial<Record<AnswerHint, string>>> = {
  'not-attributed':
    'Exchange Online does not know the gateway: the connector for the way back is disabled, or has another certificate name, or this name is no domain of the tenant.',
  'other-connector': 'Another inbound connector of the tenant asks for another certificate or address.',
  'direct-send': 'The connector for the way back does not fit the certificate.',
  'too-many-hops': 'The mail went round in a circle. Switch off the rules in the cloud.',
  'address-blocked': 'The cloud blocks the address of the gateway.',
  'relay-denied': 'The cloud does not send on mail for this gateway.',
  'no-connection': 'Does a firewall keep the gateway from port 25?',
};

export const cloudTest: Command = {
  usage: 'cloud test NAME out|in ADDRESS',
  does: 'what became of a test mail: out, written by ADDRESS in the cloud; in, written to it',
  async run({ admin, words: [name, test, address], print }) {
    if (!name || (test !== 'out' && test !== 'in') || !address)
      throw new UsageError('a name, out or in, and an address');
    const request = { name, test, address, sinceMs: Date.now() - SENT_BEFORE_MS };
    const found = await admin.query<TestFinding>('cloudGuide.find', request);
    const isProven = found.state !== 'nothing' && found.state !== 'not-proven';
    if (test === 'out' && isProven) await admin.change('cloud.checkArrival', { name });
    print(found, [
      FOUND[found.state],
      ...(found.answer ? [printable(`${found.host}: ${found.answer}`)] : []),
      ...(found.hint && HINTS[found.hint] ? [HINTS[found.hint]] : []),
      ...(found.spoolId ? [`sealgate trace ${found.spoolId}`] : []),
    ] as string[]);
    return found.state === 'passed';
  },
};

export const cloudBounce: Command = {
  usage: 'cloud bounce NAME in|out ADDRESS',
  does: 'sends a report without a sender over the way back: in, to a mailbox there; out, through the cloud to somebody else',
  async run({ admin, words: [name, way, address], print }) {
    if (!name || (way !== 'in' && way !== 'out') || !address)
      throw new UsageError('a name, in or out, and an address');
    const request = { name, test: `bounce-${way}`, address };
    const answer = await admin.change<BounceAnswer>('cloud.sendBounce', request);
    const said = printable([answer.host, answer.answer].filter((part) => part !== '').join(': '));
    const isAnswered = /^[245]\d\d/.test(answer.answer);
    const hint = answer.hint && HINTS[answer.hint];
    print(answer, [
      answer.taken
        ? 'The cloud took it.'
        : isAnswered
          ? 'The cloud refused it.'
          : 'The gateway did not reach the cloud.',
      said,
      ...(hint ? [hint] : []),
    ]);
    return answer.taken;
  },
};
