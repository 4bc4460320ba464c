/** The fate of the messages that a cluster accepted under faults, counted at the next hops of all its gateways. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Gateway } from '../gateway/run-gateway.ts';
import type { SentMail } from './cluster-load.ts';

/** The time between the next hop's 250 and the owner notifying the copies, including batching and syncing on a busy machine. */
const UNREPORTED_MS = 3000;

export interface MailCount {
  readonly accepted: number;
  readonly delivered: number;
  readonly returned: number;
  readonly held: number;
  readonly duplicated: number;
  /** Messages that a suspended gateway began to send after it resumed, although another gateway had already sent them. */
  readonly stale: readonly string[];
  /** Duplicates that no fault explains. */
  readonly unexplained: readonly string[];
  readonly lost: readonly string[];
}

/** A time at which something was killed, suspended or cut off, from `performance.now()`. */
export interface Fault {
  readonly beganMs: number;
  readonly endedMs: number;
  /** A gateway that was suspended, and must not send anything that another has taken over meanwhile. */
  readonly stale?: Gateway;
}

interface Arrival {
  readonly gateway: Gateway;
  readonly beganMs: number;
  readonly atMs: number;
}

export class MailCounter {
  readonly #gateways: readonly Gateway[];
  /** By ID, at any next hop. */
  readonly #arrived = new Map<string, Arrival[]>();
  readonly #returned = new Set<string>();
  readonly #seen = new Map<Gateway, number>();

  constructor(gateways: readonly Gateway[]) {
    this.#gateways = gateways;
  }

  /** Messages that neither reached a next hop nor are quarantined. */
  missing(accepted: readonly SentMail[]): SentMail[] {
    this.#collect();
    const open = accepted.filter(({ id }) => !this.#arrived.has(id));
    if (open.length === 0) return [];
    const quarantined = this.#quarantinedIds();
    return open.filter(({ spoolId }) => !quarantined.has(spoolId));
  }

  /** Whether a message that this gateway accepted after `sinceMs` has arrived. */
  flowsOn(gateway: Gateway, accepted: readonly SentMail[], sinceMs: number): boolean {
    this.#collect();
    return accepted.some(
      (mail) => mail.gateway === gateway && mail.atMs > sinceMs && this.#arrived.has(mail.id),
    );
  }

  count(accepted: readonly SentMail[], faults: readonly Fault[]): MailCount {
    const lost = this.missing(accepted).map(({ id, spoolId }) => `${id} ${spoolId}`);
    const twice = [...this.#arrived].filter(([, copies]) => copies.length > 1);
    const delivered = accepted.filter(({ id }) => this.#arrived.has(id));
    return {
      accepted: accepted.length,
      delivered: delivered.filter(({ id }) => !this.#returned.has(id)).length,
      returned: delivered.filter(({ id }) => this.#returned.has(id)).length,
      held: accepted.length - delivered.length - lost.length,
      duplicated: twice.length,
      stale: twice.filter(([, copies]) => faults.some((fault) => isStale(copies, fault))).map(formatCopies),
      unexplained: twice
        .filter(([, copies]) => !faults.some((fault) => isExplained(copies, fault)))
        .map(formatCopies),
      lost,
    };
  }

  #collect(): void {
    for (const gateway of this.#gateways) {
      const from = this.#seen.get(gateway) ?? 0;
      this.#seen.set(gateway, gateway.delivered.length);
      for (const { text, sender, beganMs, atMs } of gateway.delivered.slice(from)) {
        const id = /<load-\d+@fault\.example>/.exec(text)?.[0];
        if (id === undefined) continue;
        this.#arrived.set(id, [...(this.#arrived.get(id) ?? []), { gateway, beganMs, atMs }]);
        if (sender === '' && text.includes('multipart/report')) this.#returned.add(id);
      }
    }
  }

  #quarantinedIds(): Set<string> {
    const ids = this.#gateways.flatMap(({ layout: { spoolQuarantine } }) => {
      const names = existsSync(spoolQuarantine)
        ? readdirSync(spoolQuarantine).filter((n) => n.endsWith('.json'))
        : [];
      return names.map(
        (name) => JSON.parse(readFileSync(join(spoolQuarantine, name), 'utf8')).spoolId as string,
      );
    });
    return new Set(ids);
  }
}

/** The first copy arrived so close to a fault that its owner may not have reported the delivery. */
function isExplained(copies: readonly Arrival[], { beganMs, endedMs }: Fault): boolean {
  const firstMs = Math.min(...copies.map(({ atMs }) => atMs));
  return firstMs > beganMs - UNREPORTED_MS && firstMs < endedMs + UNREPORTED_MS;
}

function isStale(copies: readonly Arrival[], { endedMs, stale }: Fault): boolean {
  const late = copies.find(({ gateway, beganMs }) => gateway === stale && beganMs > endedMs);
  return late !== undefined && copies.some(({ gateway, atMs }) => gateway !== stale && atMs < late.beganMs);
}

function formatCopies([id, copies]: [string, readonly Arrival[]]): string {
  const times = copies.map(
    ({ gateway, beganMs, atMs }) => `${basename(gateway.folder)} ${Math.round(beganMs)}-${Math.round(atMs)}`,
  );
  return `${id}: ${times.join(', ')}`;
}
