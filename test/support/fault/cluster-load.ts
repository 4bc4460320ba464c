/**
 * Load for a cluster under faults: changes and messages on every gateway, each with an ID, and every response is
 * recorded.
 *
 * Changes go directly to the log, so that the caller knows their positions, and History checks them against the logs of
 * all gateways. Messages are relayed, encrypted or bounced; every one that got a 250 must come out.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { ExpectedVersion, NewEvent, StoredEvent } from '#consensus/event-log.ts';
import { createLedgerClient, type LedgerClient } from '#node/storage/ledger/client.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { ScratchCluster } from '../cluster/run-cluster.ts';
import { type AppendCall, History } from '../consensus/simulation/history.ts';
import type { OpensslPartner } from '../gateway/openssl.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { submit } from '../gateway/submit.ts';
import { until } from '../gateway/until.ts';

const ALICE = 'alice@example.org';
export const BOB = 'bob@partner.example';
const OUTSIDE = 'someone@sender.example';
const NOBODY = 'nobody@nokey.example';
const OWN_STREAM = 'fault/'; // The stream for changes by these callers only.
/** For changes that do not come from the load's callers. */
export const FOREIGN_STREAM = 'foreign/fault';
const SHARED_STREAM = `${OWN_STREAM}shared`;
const BETWEEN_CHANGES_MS = 200; // Leaves CPU time for the faults.
const BETWEEN_MAILS_MS = 250;
const RETRY_MS = 200;
const APPEARS_MS = 60_000;
/** Definitely not applied, according to the log's contract. */
const NOT_APPLIED = new Set(['no-quorum', 'version-conflict', 'fenced', 'too-large', 'quota-full']);

export interface SentMail {
  readonly id: string;
  readonly gateway: Gateway;
  readonly spoolId: string;
  /** When its 250 reply came, from `performance.now()`. */
  readonly atMs: number;
}

export class ClusterLoad {
  readonly history = new History();
  /** The messages that got a 250 reply, in order. */
  readonly accepted: SentMail[] = [];
  /** Messages that were rejected permanently, which is always a failure. */
  readonly refused: string[] = [];
  /** Counts of successful changes and of 250 replies, by gateway. */
  readonly changesOn = new Map<Gateway, number>();
  readonly mailsOn = new Map<Gateway, number>();
  readonly #work: Promise<void>[] = [];
  readonly #ledgers: LedgerClient[] = [];
  #running = true;
  #mails = 0;
  #versionKnown = 0;

  /** Sets up what the messages need on all gateways: a mail domain and an external certificate. */
  static async prepare({ first, gateways }: ScratchCluster, partner: OpensslPartner): Promise<void> {
    await first.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
    const base64 = partner.certificate.toString('base64');
    const file = { fileName: 'bob.pem', base64, password: '', reason: 'test' };
    await first.admin.mutate('certificates.import', file);
    for (const { admin, outsidePort } of gateways) {
      const isReady = async (): Promise<boolean> => {
        const page = await admin.query<{ total: number }>('certificates.list', { search: BOB });
        return page.total === 1 && (await acceptsMail(outsidePort));
      };
      await until(isReady, APPEARS_MS, () => 'domain and certificate are not on another gateway');
    }
  }

  /** Runs changes and messages on this gateway until `stop`, or until `signal` is aborted. */
  on(gateway: Gateway, signal: AbortSignal = new AbortController().signal): void {
    const isRunning = (): boolean => this.#running && !signal.aborted;
    this.#work.push(this.#change(gateway, isRunning), this.#send(gateway, isRunning));
  }

  async stop(): Promise<void> {
    this.#running = false;
    await Promise.all(this.#work);
    for (const ledger of this.#ledgers) ledger.close();
  }

  /** Checks each gateway's whole log against the responses, and throws on a violation. */
  async check(gateways: readonly Gateway[]): Promise<void> {
    const logs: StoredEvent[][] = [];
    for (const gateway of gateways) logs.push(await readWholeLog(gateway));
    this.history.check(logs, ({ stream }) => stream.startsWith(OWN_STREAM));
  }

  async #change(gateway: Gateway, isRunning: () => boolean): Promise<void> {
    const ledger = createLedgerClient(gateway.layout.ledgerSocket);
    this.#ledgers.push(ledger);
    for (let n = 0; isRunning(); n += 1) {
      const isShared = n % 4 === 3;
      const stream = isShared ? SHARED_STREAM : `${OWN_STREAM}${randomUUID()}`;
      const expect: ExpectedVersion = isShared ? { stream, version: this.#versionKnown } : 'any';
      const batch = Array.from({ length: 1 + (n % 3) }, () => probeEvent(stream));
      const call = this.history.call(batch, expect);
      await this.#append(ledger, call, isRunning);
      if (call.outcome.kind === 'recorded') count(this.changesOn, gateway);
      await pause(BETWEEN_CHANGES_MS);
    }
  }

  /** Retries with the same IDs while their outcome is unknown. */
  async #append(ledger: LedgerClient, call: AppendCall, isRunning: () => boolean): Promise<void> {
    for (let unclear = false; ; unclear = true) {
      try {
        const appended = await ledger.append(call.batch, call.expect);
        this.history.answer(call, { kind: 'recorded', appended });
        if (call.expect !== 'any') this.#versionKnown += call.batch.length;
        return;
      } catch (error) {
        const code = errorCode(error) ?? '';
        if (!unclear && NOT_APPLIED.has(code)) {
          this.history.answer(call, { kind: 'failed' });
          if (code === 'version-conflict') await this.#learnVersion(ledger);
          return;
        }
        if (!NOT_APPLIED.has(code) && code !== 'unresolved' && code !== 'disconnected') throw error;
        if (!isRunning() || code === 'disconnected') return;
        if (NOT_APPLIED.has(code) && code !== 'no-quorum') return; // This attempt was not applied, but the previous one may have been.
      }
      await pause(RETRY_MS);
    }
  }

  async #learnVersion(ledger: LedgerClient): Promise<void> {
    const events = await ledger.readStream(SHARED_STREAM).catch(() => []);
    this.#versionKnown = Math.max(this.#versionKnown, events.length);
  }

  async #send(gateway: Gateway, isRunning: () => boolean): Promise<void> {
    for (let n = 0; isRunning(); n += 1) {
      const inside = n % 10 === 3 || n % 10 === 7;
      const to = !inside ? ALICE : n % 10 === 3 ? BOB : NOBODY;
      const from = inside ? ALICE : OUTSIDE;
      this.#mails += 1;
      const id = `<load-${this.#mails}@fault.example>`;
      const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: load\r\nMessage-ID: ${id}\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nmail ${n}\r\n`;
      const port = inside ? gateway.insidePort : gateway.outsidePort;
      const reply = await submit(port, { from, to: [to], mail }).catch((error: Error) => {
        const { responseCode = 0 } = error as { responseCode?: number };
        if (responseCode >= 500) this.refused.push(`${id}: ${error.message}`);
        return '';
      });
      if (reply.startsWith('250')) {
        const spoolId = /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '';
        this.accepted.push({ id, gateway, spoolId, atMs: performance.now() });
        count(this.mailsOn, gateway);
      }
      await pause(reply === '' ? RETRY_MS : BETWEEN_MAILS_MS);
    }
  }
}

export function probeEvent(stream: string): NewEvent {
  return {
    id: randomUUID(),
    stream,
    kind: 'FaultProbed',
    schema: 1,
    atMs: Date.now(),
    actor: 'system',
    reason: '',
    payload: Buffer.from('{}'),
  };
}

/** Each process learns of a change independently, so the listener must also know the domain before messages count. */
async function acceptsMail(port: number): Promise<boolean> {
  const mail = `From: ${OUTSIDE}\r\nTo: ${ALICE}\r\nSubject: before the load\r\n\r\nhello\r\n`;
  const reply = await submit(port, { from: OUTSIDE, to: [ALICE], mail }).catch(() => '');
  return reply.startsWith('250');
}

function count(on: Map<Gateway, number>, gateway: Gateway): void {
  on.set(gateway, (on.get(gateway) ?? 0) + 1);
}

async function readWholeLog({ layout }: Gateway): Promise<StoredEvent[]> {
  const ledger = createLedgerClient(layout.ledgerSocket);
  try {
    const log: StoredEvent[] = [];
    for (;;) {
      const piece = await ledger.read(BigInt(log.length + 1), 1000);
      if (piece.length === 0) return log;
      log.push(...piece);
    }
  } finally {
    ledger.close();
  }
}
