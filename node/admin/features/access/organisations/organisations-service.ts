/** Reads organisations from the read models and changes them through their deciders. */

import { ruleSetDecider, ruleSetStream } from '#domain/policy/rules/rule-set-record.ts';
import { copyRecipients } from '#domain/policy/steps/referenced-addresses.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import {
  ALL_ORGANISATIONS,
  listOrganisationDecider,
  listOrganisationStream,
} from '#domain/users/list-organisation.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { FIRST_ORGANISATION, organisationDecider, organisationStream } from '#domain/users/organisation.ts';
import { parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createOrganisationScope } from './scope.ts';
import { scopedDirectoryNames } from './scoped-names.ts';

export interface OrganisationRow {
  /** The organisation named `first` owns every mail domain that is not assigned to another. */
  readonly name: string;
  readonly domains: readonly string[];
  /** Whether it has its own rule set. Otherwise the shared rule set applies. */
  readonly ownRules: boolean;
  /** Users of other organisations who receive copies of its messages, or alerts about them, under the shared rules. */
  readonly readElsewhere: readonly string[];
  /** Operators who are restricted to this organisation. */
  readonly operators: readonly string[];
  /** The lists of users and groups that are assigned to it, or to all organisations. In lower case. */
  readonly lists: readonly string[];
  /** Its rules still see other organisations' lists and webmail accounts, because an earlier release added it. */
  readonly needsIsolation: boolean;
}

export function createOrganisationsService(deps: ServiceDeps) {
  const { organisations, policy } = deps.models;
  return {
    /** The organisation named `first` is listed first. */
    async list(): Promise<readonly OrganisationRow[]> {
      return organisations.names().map((name) => toOrganisationRow(deps, name));
    },
    async add({ name }: { name: string }, actor: Actor) {
      const command = { type: 'AddOrganisation', name } as const;
      await perform(deps, organisationDecider, organisationStream(name), command, actor);
      // The shared rules may send copies to another company's archive or users.
      if (policy.get(name).published === null) await publishDefaultRules(deps, name, actor);
    },
    /** Fails while the organisation has mail domains or operators. */
    async remove({ name }: { name: string }, actor: Actor) {
      const { domains, operators: members } = toOrganisationRow(
        deps,
        requireKnownOrganisation(deps.models, name),
      );
      const remaining = [...domains, ...members];
      if (remaining.length > 0)
        throw new AdminRefusal('not-allowed', 'organisations.notEmpty', { remaining });
      const command = { type: 'RemoveOrganisation' } as const;
      await perform(deps, organisationDecider, organisationStream(name), command, actor);
    },
    /** The names visible to its rules, so that a group known only to other organisations causes a warning. */
    directoryNames: async (name: string) =>
      scopedDirectoryNames(deps.models, createOrganisationScope(deps.models, name), { isStrict: false }),
    async isolate({ name }: { name: string }, actor: Actor) {
      if (requireKnownOrganisation(deps.models, name) === FIRST_ORGANISATION)
        throw new AdminRefusal('not-allowed', 'organisations.isolateOthers');
      const command = { type: 'IsolateOrganisation' } as const;
      await perform(deps, organisationDecider, organisationStream(name), command, actor);
    },
    /** The list need not exist yet; the response reports whether it does. */
    async assignList(
      { list, organisation }: { list: string; organisation: string | null },
      actor: Actor,
    ): Promise<{ readonly exists: boolean }> {
      if (organisation !== null && organisation !== ALL_ORGANISATIONS)
        requireKnownOrganisation(deps.models, organisation);
      const command = { type: 'AssignList', list, organisation } as const;
      await perform(deps, listOrganisationDecider, listOrganisationStream(list), command, actor);
      return { exists: Boolean(deps.models.directory.list(list)?.state.kind) };
    },
    /** Assigns a mail domain and its users to this organisation. */
    async assignDomain({ domain, organisation }: { domain: string; organisation: string }, actor: Actor) {
      const organisationName = requireKnownOrganisation(deps.models, organisation);
      const command = { type: 'AssignOrganisation', organisation: organisationName } as const;
      await perform(deps, mailDomainDecider, mailDomainStream(parseDomainInput(domain)), command, actor);
    },
  };
}

function toOrganisationRow({ models }: ServiceDeps, name: string): OrganisationRow {
  const { organisations, users, policy, operators, listOrganisations } = models;
  const belongsToOtherOrganisation = (address: string): boolean =>
    ![null, name].includes(users.findOrganisation(address));
  const ownRules = policy.get(name).published !== null;
  const sharedRuleSet = ownRules ? undefined : policy.published?.book;
  return {
    name,
    domains: [...users.domains()].filter((item) => item.organisation === name).map(({ domain }) => domain),
    ownRules,
    readElsewhere: sharedRuleSet ? copyRecipients(sharedRuleSet).filter(belongsToOtherOrganisation) : [],
    operators: [...operators.all()]
      .filter((item) => item.organisation === name)
      .map((item) => item.operatorId),
    lists: [...listOrganisations.byId].flatMap(([list, owner]) =>
      owner === name || owner === ALL_ORGANISATIONS ? [list] : [],
    ),
    needsIsolation: name !== FIRST_ORGANISATION && !organisations.isIsolated(name),
  };
}

/** Publishes the default rule set of a new gateway. */
async function publishDefaultRules(deps: ServiceDeps, name: string, actor: Actor): Promise<void> {
  const stream = ruleSetStream(name);
  // Each step needs its own request ID: the event log treats a repeated ID as a retry.
  const stepActor = (step: string): Actor => ({ ...actor, requestId: `${actor.requestId} ${step}` });
  const save = { type: 'SaveRuleSetDraft' as const, book: DEFAULT_RULE_SET, at: actor.atMs };
  await perform(deps, ruleSetDecider, stream, save, stepActor('draft'));
  const publish = { type: 'PublishRuleSetDraft' as const, at: actor.atMs };
  await perform(deps, ruleSetDecider, stream, publish, stepActor('publish'));
}
