/** Organisations and mail domains in the file of `sealgate apply`. */
import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { FIRST_ORGANISATION, organisationDecider } from '#domain/users/organisation.ts';
import type { OrganisationRow } from '#node/admin/features/access/organisations/organisations-service.ts';
import type { MailDomainRow } from '#node/admin/features/users/users/users-service.ts';
import { difference } from './difference.ts';
import {
  checked,
  entriesOf,
  fieldOf,
  type Gateway,
  type Path,
  type Planning,
  type Section,
  type Step,
  surplus,
} from './section.ts';

async function organisationNames(gateway: Gateway): Promise<string[]> {
  const rows = await gateway.query<OrganisationRow[]>('organisations.list');
  return rows.map(({ name }) => name).filter((name) => name !== FIRST_ORGANISATION);
}

export const organisationsSection: Section = {
  name: 'organisations',
  present: organisationNames,
  async plan(given, planning) {
    const { gateway, will } = planning;
    const names = checked(planning, ['organisations'], z.array(z.string()), given);
    if (!names) return [];
    const steps: Step[] = [];
    for (const [index, name] of names.entries()) {
      if (will.organisations.has(name)) continue;
      const decision = organisationDecider.decide(
        { type: 'AddOrganisation', name, at: 0 },
        organisationDecider.zero,
      );
      if (decision.kind === 'refused')
        planning.problem(
          ['organisations', index],
          `'${name}' cannot be a name: up to 40 lower-case letters, digits and hyphens, and not 'all'`,
        );
      will.organisations.add(name);
      const run = (reason: string) => gateway.change('organisations.add', { name, reason });
      steps.push({ sign: '+', path: ['organisations', name], lines: [], run });
    }
    for (const name of surplus(planning, 'organisations', await organisationNames(gateway), new Set(names))) {
      will.organisations.delete(name);
      const run = (reason: string) => gateway.change('organisations.remove', { name, reason });
      steps.push({ sign: '-', path: ['organisations', name], lines: [], run });
    }
    return steps;
  },
};

export function knownOrganisation(planning: Planning, name: string, path: Path): string | null {
  if (planning.will.organisations.has(name)) return name;
  planning.problem(path, `there is no organisation ${name}: add it under organisations`);
  return null;
}

const domainSchema = z
  .strictObject({
    organisation: z.string(),
    language: fieldOf<string>('people.setDomainLanguage', 'language'),
    recipients: fieldOf<string>('people.setRecipientCheck', 'check'),
    published: z.boolean(),
  })
  .partial();
type Domain = z.infer<typeof domainSchema>;

async function presentDomains(gateway: Gateway): Promise<Map<string, Domain>> {
  const rows = await gateway.query<MailDomainRow[]>('people.domains');
  return new Map(
    rows.map(({ domain, organisation = FIRST_ORGANISATION, language, recipientCheck, published }) => [
      domain,
      { organisation, language, recipients: recipientCheck, ...(published !== null && { published }) },
    ]),
  );
}

async function setDomain(
  gateway: Gateway,
  domain: string,
  present: Domain | undefined,
  wanted: Domain,
  reason: string,
): Promise<void> {
  const { organisation, language, recipients: check, published } = wanted;
  const differs = (key: keyof Domain): boolean => wanted[key] !== undefined && wanted[key] !== present?.[key];
  if (!present) await gateway.change('people.addDomain', { domain, organisation, reason });
  else if (differs('organisation'))
    await gateway.change('organisations.giveDomain', { domain, organisation, reason });
  if (differs('language')) await gateway.change('people.setDomainLanguage', { domain, language, reason });
  if (differs('recipients')) await gateway.change('people.setRecipientCheck', { domain, check, reason });
  if (differs('published')) await gateway.change('people.setPublished', { domain, published, reason });
}

export const domainsSection: Section = {
  name: 'domains',
  present: async (gateway) => Object.fromEntries(await presentDomains(gateway)),
  async plan(given, planning) {
    const { gateway, will } = planning;
    const all = await presentDomains(gateway);
    const nameOf = (written: string, path: Path): string | null => {
      const domain = canonicalDomain(written);
      if (domain !== null && fieldOf('people.addDomain', 'domain').safeParse(domain).success) return domain;
      planning.problem(path, `'${written}' is not a domain name`);
      return null;
    };
    const entries = entriesOf(planning, given, { section: 'domains', nameOf, schema: domainSchema });
    const steps: Step[] = [];
    for (const [domain, { path, wanted = {} }] of entries) {
      const present = all.get(domain);
      const after = { ...present, ...wanted };
      if (wanted.organisation !== undefined)
        knownOrganisation(planning, wanted.organisation, [...path, 'organisation']);
      will.domains.set(domain, after.organisation ?? FIRST_ORGANISATION);
      if (present && present.published === undefined && wanted.published !== undefined) {
        planning.doubt([...path, 'published'], 'left as it is: this gateway has no key server');
        delete after.published;
      }
      const lines = difference(present ?? {}, after);
      if (present && lines.length === 0) continue;
      steps.push({
        sign: present ? '~' : '+',
        path,
        lines,
        run: (reason) => setDomain(gateway, domain, present, after, reason),
      });
    }
    for (const domain of surplus(planning, 'domains', all.keys(), entries)) {
      will.domains.delete(domain);
      const run = (reason: string) => gateway.change('people.removeDomain', { domain, reason });
      steps.push({
        sign: '-',
        path: ['domains', domain],
        lines: ['mail for it is no longer accepted from outside'],
        run,
      });
    }
    return steps;
  },
};
