/** Organisations and mail domains in the `sealgate apply` file. */

import { z } from 'zod';
import { canonicalDomain } from '#domain/formats/address/address.ts';
import { FIRST_ORGANISATION, organisationDecider } from '#domain/users/organisation.ts';
import type { Api } from '#node/admin/client/api.ts';
import { diff } from './diff.ts';
import {
  inputSchema,
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  type Section,
  type Step,
  validate,
} from './section.ts';

async function fetchOrganisationNames(api: Api): Promise<string[]> {
  const rows = await api.organisations.list.query();
  return rows.map(({ name }) => name).filter((name) => name !== FIRST_ORGANISATION);
}

export const organisationsSection: Section = {
  name: 'organisations',
  fetchCurrent: fetchOrganisationNames,
  async plan(input, context) {
    const { api, plannedState } = context;
    const names = validate(context, ['organisations'], z.array(z.string()), input);
    if (!names) return [];
    const steps: Step[] = [];
    for (const [index, name] of names.entries()) {
      if (plannedState.organisations.has(name)) continue;
      const decision = organisationDecider.decide(
        { type: 'AddOrganisation', name, at: 0 },
        organisationDecider.initialState,
      );
      if (decision.kind === 'refused')
        context.reportProblem(
          ['organisations', index],
          `'${name}' is not a valid name: use up to 40 lower-case letters, digits and hyphens, and not 'all'`,
        );
      plannedState.organisations.add(name);
      const run = (reason: string) => api.organisations.add.mutate({ name, reason });
      steps.push({ sign: '+', path: ['organisations', name], lines: [], run });
    }
    for (const name of namesToPrune(
      context,
      'organisations',
      await fetchOrganisationNames(api),
      new Set(names),
    )) {
      plannedState.organisations.delete(name);
      const run = (reason: string) => api.organisations.remove.mutate({ name, reason });
      steps.push({ sign: '-', path: ['organisations', name], lines: [], run });
    }
    return steps;
  },
};

export function checkOrganisationExists(context: PlanContext, name: string, path: Path): string | null {
  if (context.plannedState.organisations.has(name)) return name;
  context.reportProblem(path, `there is no organisation ${name}: add it under organisations`);
  return null;
}

const domainSchema = z
  .strictObject({
    organisation: z.string(),
    language: inputSchema('people.setDomainLanguage', 'language'),
    recipients: inputSchema('people.setRecipientCheck', 'check'),
    published: z.boolean(),
  })
  .partial();
type Domain = z.infer<typeof domainSchema>;

async function fetchDomains(api: Api): Promise<Map<string, Domain>> {
  const rows = await api.people.domains.query();
  return new Map(
    rows.map(({ domain, organisation = FIRST_ORGANISATION, language, recipientCheck, published }) => [
      domain,
      { organisation, language, recipients: recipientCheck, ...(published !== null && { published }) },
    ]),
  );
}

async function setDomain(
  api: Api,
  domain: string,
  current: Domain | undefined,
  desired: Domain,
  reason: string,
): Promise<void> {
  const { organisation, language, recipients: check, published } = desired;
  if (!current) await api.people.addDomain.mutate({ domain, organisation, reason });
  else if (organisation !== undefined && organisation !== current.organisation)
    await api.organisations.giveDomain.mutate({ domain, organisation, reason });
  if (language !== undefined && language !== current?.language)
    await api.people.setDomainLanguage.mutate({ domain, language, reason });
  if (check !== undefined && check !== current?.recipients)
    await api.people.setRecipientCheck.mutate({ domain, check, reason });
  if (published !== undefined && published !== current?.published)
    await api.people.setPublished.mutate({ domain, published, reason });
}

export const domainsSection: Section = {
  name: 'domains',
  fetchCurrent: async (api) => Object.fromEntries(await fetchDomains(api)),
  async plan(input, context) {
    const { api, plannedState } = context;
    const existing = await fetchDomains(api);
    const parseName = (rawName: string, path: Path): string | null => {
      const domain = canonicalDomain(rawName);
      if (domain !== null && inputSchema('people.addDomain', 'domain').safeParse(domain).success)
        return domain;
      context.reportProblem(path, `'${rawName}' is not a domain name`);
      return null;
    };
    const entries = parseEntries(context, 'domains', input, parseName, domainSchema);
    const steps: Step[] = [];
    for (const [domain, { path, desired = {} }] of entries) {
      const current = existing.get(domain);
      const after = { ...current, ...desired };
      if (desired.organisation !== undefined)
        checkOrganisationExists(context, desired.organisation, [...path, 'organisation']);
      plannedState.domains.set(domain, after.organisation ?? FIRST_ORGANISATION);
      if (current && current.published === undefined && desired.published !== undefined) {
        context.warn([...path, 'published'], 'left unchanged: this gateway has no key server');
        delete after.published;
      }
      const lines = diff(current ?? {}, after);
      if (current && lines.length === 0) continue;
      const run = (reason: string) => setDomain(api, domain, current, after, reason);
      steps.push({ sign: current ? '~' : '+', path, lines, run });
    }
    for (const domain of namesToPrune(context, 'domains', existing.keys(), entries)) {
      plannedState.domains.delete(domain);
      const run = (reason: string) => api.people.removeDomain.mutate({ domain, reason });
      const lines = ['incoming mail for it is no longer accepted'];
      steps.push({ sign: '-', path: ['domains', domain], lines, run });
    }
    return steps;
  },
};
