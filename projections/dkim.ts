/** The DKIM keys of our mail domains, and the authentication checks for incoming mail. */

import { type DkimKeySet, type DomainDkim, dkimDecider } from '#domain/mail/dkim/dkim-keys.ts';
import { type MailChecks, mailChecksSetting } from '#domain/mail/dkim/mail-checks.ts';
import { CategoryProjection, evolve } from './folds.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

interface SavedDkim {
  readonly domains: ReadonlyMap<string, DomainDkim>;
  readonly checks: MailChecks;
  readonly version: number;
}

export class DkimProjection implements Projection<SavedDkim> {
  readonly #domains = new CategoryProjection('dkim', dkimDecider);
  checks = mailChecksSetting.initialState;
  /** Increases with every change. */
  version = 0;

  apply(event: RecordedEvent): void {
    if (event.stream === mailChecksSetting.stream)
      this.checks = evolve(mailChecksSetting, this.checks, event);
    else if (!this.#domains.apply(event)) return;
    this.version += 1;
  }

  get(domain: string): DomainDkim {
    return this.#domains.getState(domain);
  }

  all(): Iterable<readonly [string, DomainDkim]> {
    return this.#domains.byId;
  }

  /** Returns null if the domain does not sign. */
  getSigningKeys(domain: string): DkimKeySet | null {
    return this.get(domain).find(({ status }) => status === 'signing') ?? null;
  }

  save(): SavedDkim {
    return { domains: this.#domains.byId, checks: this.checks, version: this.version };
  }

  restore({ domains, checks, version }: SavedDkim): void {
    this.#domains.restore(domains);
    this.checks = checks;
    this.version = version;
  }
}
