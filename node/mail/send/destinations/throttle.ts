/**
 * How hard one server, or all servers of a provider, may be worked: connections, and the time between two mails.
 *
 * A server that asks for less (`421 4.7.x`, `450 4.7.x`, as providers say it) gets less at once, and step by step more again
 * when it takes mail. A reply about one recipient, sender or message is no such request, nor is greylisting. Keeps time by a rule of
 * constant gaps, so no minute sees many more mails than are allowed.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type DestinationSpec, type HopLimits, textPattern } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ResolveRecords } from '../connections/mx-records.ts';

const GRAIN_MS = 250; // Destinations are looked at so often (start.ts): mails whose time came between two looks go together.
const SLOW_FIRST_MS = 1000;
const SLOW_MAX_MS = 60_000;
const REMEMBERED_MS = 600_000; // What a server asked for, when no mail goes there any more.
const RAISE_AFTER = 50; // Deliveries that went well before one more connection is dared again.

export interface Throttle {
  /** Most connections for now. */
  readonly connectionsMax: number;
  /** Mails wait for each other here. */
  readonly isSlow: boolean;
  mayBegin(): boolean;
  /** One mail begins. */
  begins(): void;
  /** What was said to one mail. */
  onResults(results: readonly DeliveryResult[]): void;
  /** Nothing of it has to be remembered. */
  readonly isAtRest: boolean;
  /** It serves us, but not on more connections than these. */
  noMoreThan(connections: number): void;
}

/** `now`: wall clock, milliseconds since 1970. */
function createThrottle(limits: HopLimits, connectionsMax: number, now: () => number): Throttle {
  const most = limits.connectionsMax ?? connectionsMax;
  const gapMs = limits.mailsPerMinute === undefined ? 0 : MINUTE_MS / limits.mailsPerMinute;
  let limit = most;
  let successes = 0;
  /** The gap that the server asked for. */
  let slowMs = 0;
  let freeAtMs = 0;
  let reactedUntilMs = -REMEMBERED_MS;

  const gap = (): number => Math.max(gapMs, slowMs);

  function slowDown(): void {
    // Other connections hear the same at the same time.
    if (now() < reactedUntilMs && reactedUntilMs - now() <= SLOW_MAX_MS) return;
    limit = Math.max(1, Math.floor(limit / 2));
    slowMs = Math.min(SLOW_MAX_MS, Math.max(SLOW_FIRST_MS, slowMs * 2));
    freeAtMs = now() + slowMs + GRAIN_MS;
    reactedUntilMs = now() + slowMs;
    successes = 0;
  }

  function onSuccess(): void {
    slowMs = slowMs <= SLOW_FIRST_MS ? 0 : slowMs / 2;
    if (++successes < RAISE_AFTER) return;
    successes = 0;
    limit = Math.min(most, limit + 1);
  }

  return {
    get connectionsMax() {
      return limit;
    },
    get isSlow() {
      return gap() > 0;
    },
    get isAtRest() {
      return now() >= Math.max(freeAtMs, reactedUntilMs + REMEMBERED_MS);
    },
    mayBegin() {
      if (gap() === 0) return true;
      // A clock that was set back must not stop the mail.
      freeAtMs = Math.min(freeAtMs, now() + gap() + GRAIN_MS);
      return now() >= freeAtMs - GRAIN_MS;
    },
    begins() {
      if (gap() > 0) freeAtMs = Math.max(freeAtMs, now()) + gap();
    },
    onResults(results) {
      if (results.some(isThrottling)) slowDown();
      else if (results.some(({ outcome }) => outcome === 'accepted')) onSuccess();
    },
    noMoreThan(connections) {
      limit = Math.max(1, connections);
      successes = 0;
    },
  };
}

/** At any stage: `421 4.7.x` (other 421 announce a shutdown), Microsoft's 4.7.500 to 4.7.899, and Google's 4.7.28. */
const THROTTLED = /^(?:421[ -]4\.7\.|45[012][ -]4\.7\.(?:[5-8]\d\d|28)\b)/;
/** Some servers have no enhanced code for it. */
const IN_WORDS = /^4\d\d[ -](?:4\.7\.|(?!4\.)).*(?:too (?:many|much|fast)|\brate|throttl|slow down)/i;
const ABOUT_ONE = /gr[ae]y.?list|(?:recipient|sender) address rejected/i;

export function isThrottling({ outcome, remote, text, stage }: DeliveryResult): boolean {
  if (outcome !== 'later' || !remote || ABOUT_ONE.test(text)) return false;
  if (THROTTLED.test(text)) return true;
  if (stage === 'rcpt') return false;
  return IN_WORDS.test(text) || (stage === undefined && /^450[ -]4\.7\./.test(text));
}

/** Shared by all destinations whose domains it serves. */
export interface Provider extends Throttle {
  /** Connections of all its domains, open or being opened. */
  open: number;
}

/** null: of none. Never rejects: what cannot be looked up now says so when it is dialled. */
export type ProviderOf = (spec: DestinationSpec) => Promise<Provider | null> | null;

/**
 * Limits that hold for all domains together whose mail the same provider takes (`send.providers`): a domain belongs to the
 * first row that one of its MX hosts fits.
 */
export function providersBy(
  rows: Settings['send']['providers'],
  connectionsMax: number,
  resolve: ResolveRecords,
  now: () => number,
): ProviderOf {
  const providers = rows.map((row) => ({
    fits: row.mx.map(textPattern),
    provider: Object.assign(createThrottle(row, connectionsMax, now), { open: 0 }),
  }));

  async function find(domain: string): Promise<Provider | null> {
    const records = (await resolve(domain, 'MX').catch(() => [])) as { exchange?: string }[];
    const hosts = records.map(({ exchange = '' }) => exchange.replace(/\.$/, ''));
    return (
      providers.find(({ fits }) => hosts.some((host) => fits.some((fit) => fit(host))))?.provider ?? null
    );
  }

  return ({ way: route }) => (providers.length === 0 || route.kind !== 'mx' ? null : find(route.domain));
}

export interface DestinationLimits {
  /** One more mail may begin now. */
  mayBegin(): boolean;
  begins(): void;
  /** What was said to one mail. */
  onResults(results: readonly DeliveryResult[]): void;
  /** `open`: connections there are. */
  mayOpen(open: number): boolean;
  opened(): void;
  closed(): void;
  /** It serves us, but not on more connections than these. */
  noMoreThan(connections: number): void;
  readonly isSlow: boolean;
  /** Nothing of it has to be remembered. */
  readonly isAtRest: boolean;
}

export interface LimitPorts {
  readonly connectionsMax: number;
  readonly providerOf: ProviderOf;
  readonly now: () => number;
}

/**
 * All limits that hold for one destination: its own, and those of the provider whose servers it shares with others.
 * `onKnown`: mails may begin now; till then nobody knows whose limits hold.
 */
export function destinationLimits(
  spec: DestinationSpec,
  ports: LimitPorts,
  onKnown: () => void,
): DestinationLimits {
  const own = createThrottle(spec.limits ?? {}, ports.connectionsMax, ports.now);
  let provider: Provider | null = null;
  let throttles = [own];
  const lookUp = ports.providerOf(spec);
  let isKnown = lookUp === null;
  void lookUp?.then((found) => {
    provider = found;
    throttles = found === null ? [own] : [own, found];
    isKnown = true;
    onKnown();
  });
  return {
    mayBegin: () => isKnown && throttles.every((item) => item.mayBegin()),
    begins() {
      for (const item of throttles) item.begins();
    },
    onResults(results) {
      for (const item of throttles) item.onResults(results);
    },
    mayOpen: (open) =>
      open < own.connectionsMax && (provider === null || provider.open < provider.connectionsMax),
    opened() {
      if (provider) provider.open += 1;
    },
    closed() {
      if (provider) provider.open -= 1;
    },
    noMoreThan: own.noMoreThan,
    get isSlow() {
      return throttles.some(({ isSlow }) => isSlow);
    },
    get isAtRest() {
      return own.isAtRest;
    },
  };
}
