/**
 * `child-mail-flow.ts SINK_PORT PORT…`: sends mail to all gateways of a cluster and acts as the mail server behind
 * them. Each sender starts at a different gateway and falls back to the next on failure, as with MX records. When its
 * input closes, it prints what happened to the messages.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SMTPServer } from 'smtp-server';
import { submit } from '#test/support/gateway/submit.ts';

const PAUSE_MS = 400;
const SETTLE_MS = 180_000;
/** Every fifth message is deferred for this long, so that each gateway has messages to hand over when it is upgraded. */
const DEFERRED_MS = 20_000;

export interface MailFlow {
  /** Per gateway. */
  readonly accepted: readonly number[];
  readonly lost: number;
  readonly twice: readonly string[];
  readonly refusedForGood: number;
  /** After a 4xx reply or a failed connection. */
  readonly triedAgain: number;
}

const [sinkPort = 0, ...ports] = process.argv.slice(2).map(Number);
const sentAtMs = new Map<string, number>();
const arrived = new Map<string, number>();
const waiting = new Set<string>();
const accepted = ports.map(() => 0);
let refusedForGood = 0;
let retries = 0;
let isEnded = false;

const sink = new SMTPServer({
  authOptional: true,
  disabledCommands: ['STARTTLS'],
  disableReverseLookup: true,
  onRcptTo({ address }, _session, done) {
    const isDeferred = /[05]@/.test(address) && Date.now() - (sentAtMs.get(address) ?? 0) < DEFERRED_MS;
    done(isDeferred ? Object.assign(new Error('later'), { responseCode: 451 }) : undefined);
  },
  onData(stream, { envelope }, done) {
    stream.resume().on('end', () => {
      for (const { address } of envelope.rcptTo) arrived.set(address, (arrived.get(address) ?? 0) + 1);
      done();
    });
  },
});
sink.on('error', () => {}); // Expected when a gateway is stopped.
await new Promise<void>((resolve) => sink.listen(sinkPort, '127.0.0.1', resolve));
process.stdin.resume().on('end', () => {
  isEnded = true;
});

async function deliver(to: string, first: number): Promise<void> {
  sentAtMs.set(to, Date.now());
  const mail = `From: bob@partner.example\r\nTo: ${to}\r\nSubject: ${to}\r\n\r\nstill there?\r\n`;
  for (let turn = first; !isEnded; turn++) {
    await sleep(PAUSE_MS);
    const index = turn % ports.length;
    try {
      await submit(ports[index]!, { from: 'bob@partner.example', to: [to], mail });
      accepted[index]! += 1;
      waiting.add(to);
      return;
    } catch (error) {
      if (((error as { responseCode?: number }).responseCode ?? 0) >= 500) refusedForGood += 1;
      else retries += 1;
    }
  }
}

await Promise.all(
  ports.map(async (_, first) => {
    for (let number = 0; !isEnded; number++)
      await deliver(`mail-${process.pid}-${first}-${number}@firm.example`, first);
  }),
);
const countLost = (): number => [...waiting].filter((to) => !arrived.has(to)).length;
for (const endMs = Date.now() + SETTLE_MS; countLost() > 0 && Date.now() < endMs;) await sleep(PAUSE_MS);
const twice = [...arrived].flatMap(([to, times]) => (times > 1 ? [to] : []));
console.log(
  JSON.stringify({
    accepted,
    lost: countLost(),
    twice,
    refusedForGood,
    triedAgain: retries,
  } satisfies MailFlow),
);
process.exit(0);
