/** Our mail domains, and their users who hold a seat (a licence to sign and decrypt). */

import { domainOf } from '#domain/formats/address/address.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { isPseudonym } from '#domain/users/erasure/pseudonym.ts';
import {
  DEFAULT_RECIPIENT_CHECK,
  type MailDomain,
  type MailDomainSettings,
  mailDomainDecider,
  type RecipientCheck,
} from '#domain/users/mail-domain.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { type Person, type PersonEvent, personDecider } from '#domain/users/person.ts';
import { type Seats, seatLimitSetting } from '#domain/users/seats.ts';
import type { ErasuresProjection } from './erasures.ts';
import { evolve } from './folds.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

interface PersonRow {
  readonly state: Person;
  readonly sinceMs: number;
  readonly byOperator: boolean;
}

export type EnrolledPerson = Extract<Person, { status: 'enrolled' }> & {
  readonly sinceMs: number;
  /** Enrolled by an operator, not by a message or a directory. */
  readonly byOperator: boolean;
};
export interface OurDomain {
  readonly domain: string;
  readonly settings: MailDomainSettings;
  readonly organisation: string;
  readonly recipientCheck: RecipientCheck;
  /** Whether its users' public keys may be published. */
  readonly published: boolean;
  readonly sinceMs: number;
}

interface SavedPeople {
  readonly people: ReadonlyMap<string, PersonRow>;
  readonly domains: ReadonlyMap<string, { state: MailDomain; sinceMs: number }>;
  readonly seatLimit: number | null;
}

export class PeopleProjection implements Projection<SavedPeople> {
  readonly #people = new Map<string, PersonRow>();
  readonly #domains = new Map<string, { state: MailDomain; sinceMs: number }>();

  #seatLimit = seatLimitSetting.zero;
  #domainOwners: Readonly<Record<string, string>> | null = null;
  readonly #erasures: Pick<ErasuresProjection, 'pseudonymsOf'>;

  constructor(erasures: Pick<ErasuresProjection, 'pseudonymsOf'>) {
    this.#erasures = erasures;
  }

  apply(event: RecordedEvent): void {
    if (event.stream === seatLimitSetting.stream) {
      this.#seatLimit = evolve(seatLimitSetting, this.#seatLimit, event);
      return;
    }
    const domain = streamId(event, 'mail-domain');
    if (domain !== null) {
      const before = this.#domains.get(domain);
      const state = evolve(mailDomainDecider, before?.state ?? mailDomainDecider.zero, event);
      this.#domains.set(domain, { state, sinceMs: before?.sinceMs ?? event.atMs });
      this.#domainOwners = null;
      return;
    }
    const address = streamId(event, 'person');
    if (address === null) return;
    const key = address.toLowerCase();
    const before = this.#people.get(key);
    const change = decodeEvent<PersonEvent>(personDecider, event);
    const state = personDecider.evolve(before?.state ?? personDecider.zero, change);
    const byOperator =
      change.type === 'PersonEnrolled'
        ? change.link === undefined && !/^(?:node\/|system$)/.test(event.actor)
        : (before?.byOperator ?? false);
    this.#people.set(key, { state, sinceMs: before?.sinceMs ?? event.atMs, byOperator });
  }

  save(): SavedPeople {
    return { people: this.#people, domains: this.#domains, seatLimit: this.#seatLimit };
  }

  restore(saved: SavedPeople): void {
    refill(this.#people, saved.people);
    refill(this.#domains, saved.domains);
    this.#domainOwners = null;
    this.#seatLimit = saved.seatLimit;
  }

  domainOf(address: string): OurDomain | null {
    const row = this.#rowOf(address);
    return row ? ourDomain(row) : null;
  }

  #rowOf(address: string): { state: MailDomain; sinceMs: number } | undefined {
    return this.#domains.get(domainOf(address).toLowerCase());
  }

  /** Returns null for an address outside our domains. */
  organisationOf(address: string): string | null {
    const state = this.#rowOf(address)?.state; // Called ten times per message, so avoid building a row.
    return state?.status === 'ours' ? (state.organisation ?? FIRST_ORGANISATION) : null;
  }

  person(address: string): EnrolledPerson | null {
    const row = this.#people.get(address.toLowerCase());
    return row ? enrolledPerson(row) : null;
  }

  /** Includes users who no longer hold a seat, even if they were erased. */
  stateOf(address: string): Person {
    const row = this.#people.get(address.toLowerCase());
    if (row) return row.state;
    const wasErased = this.#erasures.pseudonymsOf(address).some((pseudonym) => this.#people.has(pseudonym));
    return wasErased || isPseudonym(address) ? { status: 'removed' } : personDecider.zero;
  }

  /** Former addresses of current users, which still receive mail. */
  *formerAddresses(): Iterable<string> {
    for (const { state } of this.#people.values())
      if (state.status === 'removed' && state.retired?.now && this.person(state.retired.now))
        yield state.retired.address;
  }

  /** Whether the address has a seat or would get one on demand. A removed user never does. */
  mayHaveSeat(address: string): boolean {
    const { status } = this.stateOf(address);
    if (status === 'enrolled') return true;
    return status !== 'removed' && this.domainOf(address)?.settings.enrolAtFirstNeed === true;
  }

  seats(): Seats {
    let taken = 0;
    for (const { state } of this.#people.values()) if (state.status === 'enrolled') taken += 1;
    return { taken, limit: this.#seatLimit };
  }

  *people(): Iterable<EnrolledPerson> {
    for (const row of this.#people.values()) {
      const person = enrolledPerson(row);
      if (person) yield person;
    }
  }

  /** Mail domain → organisation. The same object until a mail domain changes. */
  domainOwners(): Readonly<Record<string, string>> {
    this.#domainOwners ??= Object.fromEntries(
      [...this.domains()].map((item) => [item.domain, item.organisation]),
    );
    return this.#domainOwners;
  }

  *domains(): Iterable<OurDomain> {
    for (const row of this.#domains.values()) {
      const ours = ourDomain(row);
      if (ours) yield ours;
    }
  }
}

const enrolledPerson = ({ state, ...row }: PersonRow): EnrolledPerson | null =>
  state.status === 'enrolled' ? { ...state, ...row } : null;

function ourDomain({ state, sinceMs }: { state: MailDomain; sinceMs: number }): OurDomain | null {
  if (state.status !== 'ours') return null;
  const { domain, settings, organisation = FIRST_ORGANISATION } = state;
  const { recipientCheck = DEFAULT_RECIPIENT_CHECK, published = true } = state;
  return { domain, settings, organisation, recipientCheck, published, sinceMs };
}
