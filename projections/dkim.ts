/** Keys by which our mail domains sign, and what is checked of mail from outside. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type DkimEvent, type DkimKeys, type DomainDkim, dkimDecider } from '#domain/mail/dkim/dkim-keys.ts';
import {
  MAIL_CHECKS_STREAM,
  type MailChecks,
  type MailChecksChosen,
  mailChecksDecider,
} from '#domain/mail/dkim/mail-checks.ts';
import { type Projection, type RecordedEvent, streamId } from './recorded-event.ts';

interface SavedDkim {
  readonly domains: ReadonlyMap<string, DomainDkim>;
  readonly checks: MailChecks;
  readonly version: number;
}

export class DkimProjection implements Projection<SavedDkim> {
  #domains = new Map<string, DomainDkim>();
  #checks = mailChecksDecider.zero;
  #version = 0;

  apply(event: RecordedEvent): void {
    const domain = streamId(event, 'dkim');
    if (domain !== null) {
      const before = this.#domains.get(domain) ?? dkimDecider.zero;
      this.#domains.set(domain, dkimDecider.evolve(before, decodeEvent<DkimEvent>(dkimDecider, event)));
    } else if (event.stream === MAIL_CHECKS_STREAM) {
      const chosen = decodeEvent<MailChecksChosen>(mailChecksDecider, event);
      this.#checks = mailChecksDecider.evolve(this.#checks, chosen);
    } else return;
    this.#version += 1;
  }

  get checks(): MailChecks {
    return this.#checks;
  }

  /** Grows with every change. */
  get version(): number {
    return this.#version;
  }

  of(domain: string): DomainDkim {
    return this.#domains.get(domain) ?? dkimDecider.zero;
  }

  all(): Iterable<readonly [string, DomainDkim]> {
    return this.#domains;
  }

  /** Null: the domain does not sign. */
  signingOf(domain: string): DkimKeys | null {
    return this.of(domain).find(({ status }) => status === 'signing') ?? null;
  }

  save(): SavedDkim {
    return { domains: this.#domains, checks: this.#checks, version: this.#version };
  }

  restore({ domains, checks, version }: SavedDkim): void {
    this.#domains = new Map(domains);
    this.#checks = checks;
    this.#version = version;
  }
}
