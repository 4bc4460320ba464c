/** Combines a destination's own limits with its provider's. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import type { DeliveryResult } from '#node/mail/smtp-client/delivery-result.ts';
import type { Provider, ProviderLookup } from './providers.ts';
import { Throttle } from './throttle.ts';

export interface LimitPorts {
  readonly connectionsMax: number;
  readonly findProvider: ProviderLookup;
  readonly now: () => number;
}

export class DestinationLimits {
  readonly #own: Throttle;
  #provider: Provider | null = null;
  /** The destination's own throttle, followed by the provider's if there is one. */
  readonly #throttles: Throttle[];
  #isProviderResolved: boolean;

  /** No message starts until the provider has been looked up, at which point `onProviderResolved` is called. */
  constructor(spec: DestinationSpec, ports: LimitPorts, onProviderResolved: () => void) {
    this.#own = new Throttle(spec.limits ?? {}, ports.connectionsMax, ports.now);
    this.#throttles = [this.#own];
    const lookup = ports.findProvider(spec);
    this.#isProviderResolved = lookup === null;
    void lookup?.then((provider) => {
      this.#provider = provider;
      if (provider !== null) this.#throttles.push(provider);
      this.#isProviderResolved = true;
      onProviderResolved();
    });
  }

  get connectionsMax(): number {
    return Math.min(this.#own.connectionsMax, this.#provider?.connectionsMax ?? Infinity);
  }

  get isRateLimited(): boolean {
    return this.#throttles.some(({ isRateLimited }) => isRateLimited);
  }

  get isIdle(): boolean {
    return this.#own.isIdle;
  }

  canStart(): boolean {
    return this.#isProviderResolved && this.#throttles.every((throttle) => throttle.canStart());
  }

  countMessage(): void {
    for (const throttle of this.#throttles) throttle.countMessage();
  }

  onResults(results: readonly DeliveryResult[]): void {
    for (const throttle of this.#throttles) throttle.onResults(results);
  }

  /** `open` is the current number of connections. */
  mayOpen(open: number): boolean {
    const provider = this.#provider;
    return (
      open < this.#own.connectionsMax &&
      (provider === null || provider.openConnections < provider.connectionsMax)
    );
  }

  onOpened(): void {
    if (this.#provider) this.#provider.openConnections += 1;
  }

  onClosed(): void {
    if (this.#provider) this.#provider.openConnections -= 1;
  }

  capConnections(connections: number): void {
    this.#own.capConnections(connections);
  }
}
