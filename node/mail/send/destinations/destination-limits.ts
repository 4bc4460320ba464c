/** All limits that hold for one destination: its own, and those of the provider whose servers it shares with others. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import type { Answer } from '#node/mail/smtp-client/delivery-result.ts';
import { type Provider, type ProviderOf, pace } from './throttle.ts';

export interface DestinationLimits {
  /** One more mail may begin now. */
  mayBegin(): boolean;
  begins(): void;
  /** What was said to one mail. */
  heard(answers: readonly Answer[]): void;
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

/** `onKnown`: mails may begin now; till then nobody knows whose limits hold. */
export function destinationLimits(
  spec: DestinationSpec,
  ports: LimitPorts,
  onKnown: () => void,
): DestinationLimits {
  const own = pace(spec.limits ?? {}, ports.connectionsMax, ports.now);
  let provider: Provider | null = null;
  let paces = [own];
  const lookUp = ports.providerOf(spec);
  let isKnown = lookUp === null;
  void lookUp?.then((found) => {
    provider = found;
    paces = found === null ? [own] : [own, found];
    isKnown = true;
    onKnown();
  });
  return {
    mayBegin: () => isKnown && paces.every((one) => one.mayBegin()),
    begins() {
      for (const one of paces) one.begins();
    },
    heard(answers) {
      for (const one of paces) one.heard(answers);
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
      return paces.some(({ isSlow }) => isSlow);
    },
    get isAtRest() {
      return own.isAtRest;
    },
  };
}
