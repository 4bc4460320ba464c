/** Reads users and mail domains from the read models and changes them through their deciders. */

import { canonicalDomain, domainOf as domainPart, parseMailbox } from '#domain/formats/address/address.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import {
  type MailDomainCommand,
  mailDomainDecider,
  mailDomainStream,
  type RecipientCheck,
} from '#domain/users/mail-domain.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  knownOrganisation,
  matches,
  paginate,
  perform,
  type ServiceDeps,
  type Undated,
} from '#node/admin/server/api/service-deps.ts';
import { inSlices } from '#node/platform/runtime/in-slices.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { addressOf, domainOf } from './parse-address.ts';
import { type UserSummary, userAddresses, userSummary } from './user-summaries.ts';

export interface PersonRow {
  readonly address: string;
  readonly name: string;
  readonly enrolled: boolean;
  /** 1 if the user has such keys, even revoked or expired ones, since the next message creates new ones. */
  readonly smime: number;
  readonly openpgp: number;
  readonly sinceMs: number;
}

export type MailLanguage = 'en' | 'de' | 'nl' | 'fr';

export interface MailDomainRow {
  readonly domain: string;
  readonly organisation?: string;
  /** The language of the status texts and reports that its users receive. */
  readonly language: MailLanguage;
  /** How its recipients are verified before incoming mail is accepted. */
  readonly recipientCheck: RecipientCheck;
  /** Whether the key server publishes its users' keys; null if this gateway has no key server. */
  readonly published: boolean | null;
  /** Its active users. */
  readonly users: number;
  /** The same, plus one if it has domain keys. */
  readonly people: number;
  readonly sinceMs: number;
}

export interface LocatedName {
  /** The address or domain in canonical form. */
  readonly name: string;
  readonly domain: string;
  /** Whether `domain` is one of the caller's mail domains. */
  readonly isOurs: boolean;
}

export interface UserSearch extends PageRequest {
  readonly state: UserSummary['state'] | null;
  /** Limits the search to one organisation's addresses. */
  readonly isInScope?: (address: string) => boolean;
}

/** Returns a page of addresses. Of each match, only the value to sort by is kept meanwhile. */
async function searchUsers(
  models: ServiceDeps['models'],
  addresses: readonly string[],
  request: UserSearch,
): Promise<Page<string>> {
  const { search, state, order } = request;
  const field = order?.replace(/^-/, '') as keyof UserSummary | undefined;
  const found: { address: string; value: string | null }[] = [];
  await inSlices(addresses, (address) => {
    const row = userSummary(models, address);
    if (state !== null && row.state !== state) return;
    if (matches(search, address, row.name ?? '', row.department ?? '', ...row.aliases, ...row.groups))
      found.push({ address, value: (field && row[field]?.toString()) ?? null });
  });
  const { rows, total } = paginate(found, { ...request, order: order?.replace(/\w+/, 'value') });
  return { rows: rows.map(({ address }) => address), total };
}

export type UsersService = ReturnType<typeof usersService>;

export function usersService(deps: ServiceDeps) {
  const { models } = deps;
  async function changeDomain(domain: string, command: Undated<MailDomainCommand>, by: Actor): Promise<void> {
    await perform(deps, mailDomainDecider, mailDomainStream(domainOf(domain)), command, by);
  }
  return {
    async list(request: PageRequest): Promise<Page<PersonRow>> {
      const rows = [...models.people.people()]
        .filter((person) => matches(request.search, person.address, person.name))
        .sort((a, b) => (a.address < b.address ? -1 : 1))
        .map((person) => ({
          address: person.address,
          name: person.name,
          enrolled: true,
          smime: person.smime ? 1 : 0,
          openpgp: person.openPgp ? 1 : 0,
          sinceMs: person.sinceMs,
        }));
      return paginate(rows, request);
    },
    /** Unlike `list`, has one row for each person, and includes those whom only a directory knows. */
    async search(request: UserSearch): Promise<Page<UserSummary>> {
      const { search, state, order, isInScope = () => true } = request;
      const addresses = (await userAddresses(models)).filter(isInScope);
      // Opening the page must not wait for the groups of every user.
      const isPlain = search === '' && state === null && order === undefined;
      const page = isPlain ? paginate(addresses, request) : await searchUsers(models, addresses, request);
      const rows: UserSummary[] = [];
      await inSlices(page.rows, (address) => rows.push(userSummary(models, address)));
      return { rows, total: page.total };
    },
    /** Also describes an address that the gateway has never seen. */
    get: async ({ address }: { address: string }): Promise<UserSummary> =>
      userSummary(models, addressOf(address)),
    /** Null if `name` is neither an address nor a domain. */
    async locate({ name }: { name: string }): Promise<LocatedName | null> {
      const parsed = parseMailbox(name);
      const domain = parsed.ok ? domainPart(parsed.address.text) : canonicalDomain(name);
      if (domain === null) return null;
      const isOurs = models.people.organisationOf(`x@${domain}`) !== null;
      return { name: parsed.ok ? parsed.address.text : domain, domain, isOurs };
    },
    async enroll({ address, name }: { address: string; name: string }, by: Actor) {
      const canonical = addressOf(address);
      const domain = models.people.domainOf(canonical);
      if (!domain) throw new AdminRefusal('not-allowed', 'users.notInternal');
      const { language } = domain.settings;
      const command = { type: 'EnrolPerson' as const, address: canonical, name, language, at: by.atMs };
      const stream = personStream(canonical);
      const person = await perform(deps, personDecider, stream, command, by);
      // From now on, the seat is managed by operators rather than a directory.
      if (person.status === 'enrolled' && person.link) {
        const unlink = { type: 'LinkPerson', link: null } as const;
        await perform(deps, personDecider, stream, unlink, metaForStep(by, 'link'));
      }
    },
    /** Removes the seat. The keys are kept for decrypting old mail. */
    async withdraw({ address }: { address: string }, by: Actor) {
      const canonical = addressOf(address);
      await perform(deps, personDecider, personStream(canonical), { type: 'RemovePerson' }, by);
    },
    async domains(): Promise<readonly MailDomainRow[]> {
      const people = Map.groupBy(models.people.people(), ({ address }) => domainPart(address).toLowerCase());
      return [...models.people.domains()].map(
        ({ domain, organisation, settings, recipientCheck, published, sinceMs }) => ({
          domain,
          organisation,
          language: settings.language,
          recipientCheck,
          published: deps.settings.publish ? published : null,
          sinceMs,
          users: people.get(domain)?.filter(({ address }) => domainOfKeys(address) === null).length ?? 0,
          people: people.get(domain)?.length ?? 0,
        }),
      );
    },
    /** `organisation` defaults to the first one. */
    async addDomain(
      { domain, organisation }: { domain: string; organisation?: string | undefined },
      by: Actor,
    ) {
      const canonical = domainOf(domain);
      const owner = knownOrganisation(deps.models, organisation ?? FIRST_ORGANISATION);
      const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
      const command = { type: 'AddMailDomain', domain: canonical, settings, organisation: owner } as const;
      await changeDomain(domain, command, by);
    },
    async setDomainLanguage({ domain, language }: { domain: string; language: MailLanguage }, by: Actor) {
      const canonical = domainOf(domain);
      const known = [...models.people.domains()].find((row) => row.domain === canonical);
      if (!known) throw new AdminRefusal('unknown', 'domains.notFound');
      await changeDomain(domain, { type: 'ChangeMailDomain', settings: { ...known.settings, language } }, by);
    },
    setRecipientCheck: ({ domain, check }: { domain: string; check: RecipientCheck }, by: Actor) =>
      changeDomain(domain, { type: 'ChooseRecipientCheck', check }, by),
    setPublished: ({ domain, published }: { domain: string; published: boolean }, by: Actor) =>
      changeDomain(domain, { type: 'ChoosePublication', published }, by),
    removeDomain: ({ domain }: { domain: string }, by: Actor) =>
      changeDomain(domain, { type: 'RemoveMailDomain' }, by),
  };
}
