/** Sample messages for a `runningWeb` with mail flow, sent through its listeners. */
import { randomUUID } from 'node:crypto';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QuarantineRow, QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { OpensslCa } from '#test/support/gateway/openssl-ca.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import type { RunningWeb } from './running-web.ts';
import { ANNA, LEA, PETRA } from './seed.ts';

type Rule = RuleSet['rules'][number];

const WAIT_MS = 120_000;

export const OTTO = 'otto@old.example';

export const HOLD_FOR_OTTO: Rule = {
  name: 'Boss reads it',
  when: { recipient: OTTO },
  passes: [{ actions: [{ do: 'hold' }] }],
};

export const HOLD_WITHOUT_KEY: Rule = {
  name: 'Needs a key',
  when: { recipient: [PETRA, LEA] },
  passes: [{ actions: [{ do: 'encrypt', methods: ['smime'], otherwise: 'hold', headers: 'copied' }] }],
};

export const UNENCRYPTED: Rule = {
  name: 'Unencrypted',
  when: { direction: 'outgoing' },
  passes: [{ actions: [{ do: 'nothing' }] }],
};

/** Resolves with the first truthy result. */
export async function eventually<T>(what: string, find: () => T | Promise<T>): Promise<NonNullable<T>> {
  let found: T | undefined;
  await until(
    async () => {
      found = await find();
      return Boolean(found);
    },
    WAIT_MS,
    () => what,
  );
  return found!;
}

function listenerPort({ deps }: RunningWeb, name: 'inside' | 'outside'): number {
  return deps.settings.receive.listeners.find((listener) => listener.name === name)!.port;
}

/** `content` is the message from its `Content-Type` header on. */
export async function sendFromAnna(
  web: RunningWeb,
  to: readonly string[],
  content = 'Content-Type: text/plain\r\n\r\nHere is our offer.\r\n',
): Promise<void> {
  const header = [
    `From: ${ANNA}`,
    `To: ${to.join(', ')}`,
    'Subject: Our offer',
    `Message-ID: <${randomUUID()}@example.org>`,
  ];
  const mail = [...header, 'MIME-Version: 1.0', content].join('\r\n');
  await submit(listenerPort(web, 'inside'), { from: ANNA, to, mail });
}

/** Sends Anna a message that is signed with a new certificate from this CA. */
export async function sendSignedToAnna(web: RunningWeb, authority: OpensslCa, from: string): Promise<void> {
  authority.issue('sender', from);
  const mail = authority.signedMail({ by: 'sender', along: ['root'], from, to: ANNA, subject: randomUUID() });
  await eventually('the mail domain is not accepted yet', () =>
    submit(listenerPort(web, 'outside'), { from, to: [ANNA], mail }).catch(() => null),
  );
}

export const heldMessages = ({ admin }: RunningWeb): Promise<QuarantineRow[]> => admin.query('queue.held');

export const queuedMessages = ({ admin }: RunningWeb): Promise<QueueRow[]> => admin.query('queue.list');

async function addMessage<Row extends { spoolId: string }>(
  list: () => Promise<Row[]>,
  send: () => Promise<void>,
): Promise<Row> {
  const known = (await list()).map(({ spoolId }) => spoolId);
  await send();
  return eventually('the message has not arrived', async () =>
    (await list()).find(({ spoolId }) => !known.includes(spoolId)),
  );
}

/** A published rule must quarantine it. */
export const addHeldMessage = (web: RunningWeb, to = [OTTO], content?: string): Promise<QuarantineRow> =>
  addMessage(
    () => heldMessages(web),
    () => sendFromAnna(web, to, content),
  );

/** A published rule must let it pass. The next hop defers it. */
export function addDeferredMessage(web: RunningWeb, to = PETRA): Promise<QueueRow> {
  web.replyCodes.set(to, 451);
  const listDeferred = async () => (await queuedMessages(web)).filter(({ attempts }) => attempts > 0);
  return addMessage(listDeferred, () => sendFromAnna(web, [to]));
}

export const arrival = ({ delivered }: RunningWeb, recipient: string, text = '') =>
  eventually(`no message for ${recipient}`, () =>
    delivered.find((mail) => mail.recipients.includes(recipient) && mail.text.includes(text)),
  );
