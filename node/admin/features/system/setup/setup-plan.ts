/**
 * Computes what the answers of the initial setup would change in the event log and in `sealgate.yaml`, without changing
 * anything. `tryOut` is demo mode, and `book` is a rule set.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Answers } from '#domain/admin/setup/first-run.ts';
import {
  SHARED_SETTINGS_STREAM,
  type SharedValue,
  sharedSettingsDecider,
} from '#domain/admin/setup/shared-settings.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/rule-set-templates.ts';
import { withSettingsErrors } from '#node/admin/features/system/settings/guarded-draft.ts';
import { type ChangePlan, inPlace, planChange } from '#node/admin/features/system/settings/plan-change.ts';
import { valuesOf } from '#node/admin/features/system/settings/settings-entries.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { attributeValues } from '#node/formats/crypto/x509/distinguished-name.ts';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { rowFinder } from '#node/mail/routing/mailer-table.ts';
import { readAuthority } from '#node/pki/ca/own-authority.ts';
import { mayRootBeReplaced } from '#node/pki/ca/replace-root.ts';
import { changedYaml, type EntryChange } from '#node/platform/config/changed-yaml.ts';
import { settingsText } from '#node/platform/config/edit-settings.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { isLoopback, routeDomain } from '#node/platform/config/written-settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { crlListener, loopsIn } from './check-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import type { Server } from './probe-server.ts';
import { samplePartners, sampleUsers } from './sample-data.ts';
import type { SetupPlan } from './setup-types.ts';

type Row = Readonly<Record<string, unknown>>;

const authorityName = (organization: string): string => `${organization} Mail CA`;

function listeners(rows: readonly Row[], { mailServer, listen }: Answers): Row[] {
  const peers = mailServer && 'peers' in mailServer ? mailServer.peers : null;
  const desired = {
    // Only the mail server may count as internal. Without one, the listener keeps its address.
    inside: { ...(listen && { port: listen.insidePort }), ...(peers && { peers }) },
    outside: listen ? { address: listen.address, port: listen.outsidePort } : {},
  };
  if (listen && peers) Object.assign(desired.inside, { address: listen.address });
  const all = [...rows];
  for (const zone of ['inside', 'outside'] as const) {
    const first = all.findIndex((row) => row.zone === zone);
    if (first >= 0) all[first] = { ...all[first], ...desired[zone] };
    else if (listen) all.push({ name: zone, zone, ...desired[zone] });
  }
  return all;
}

function routes(rows: readonly Row[], { mailServer, nextHop }: Answers, domains: readonly string[]): Row[] {
  const isFor = (domain: string) => (row: Row) => routeDomain(String(row.domain)) === domain;
  // A route to the same server keeps its other fields, such as its password.
  const to = (domain: string, { host, port, tls }: Server): Row => {
    const existingRoute = rows.find((row) => isFor(domain)(row) && row.host === host);
    return { ...existingRoute, domain, host, port, tls };
  };
  const own = mailServer && 'host' in mailServer ? domains.map((domain) => to(domain, mailServer)) : [];
  const replaced = [...own.map(({ domain }) => String(domain)), ...(nextHop ? ['*'] : [])];
  const others = rows.filter((row) => !replaced.some((domain) => isFor(domain)(row)));
  // The first matching route wins, so routes for single addresses stay ahead of their domain's.
  const isAddress = (row: Row): boolean => routeDomain(String(row.domain))?.includes('@') === true;
  return [
    ...(own.length > 0
      ? [...others.filter(isAddress), ...own, ...others.filter((r) => !isAddress(r))]
      : others),
    ...(nextHop?.kind === 'relay' ? [to('*', nextHop)] : []),
  ];
}

interface SetupContext {
  /** The text of the settings file. */
  readonly text: string;
  readonly shared?: readonly SharedValue[];
  /** The domains that the gateway will have. */
  readonly domains: readonly string[];
  /** Demo mode opens no port to other hosts, because their mail would be lost. */
  readonly staysTryOut: boolean;
  readonly namesAuthority: boolean;
}

/** The changes to `sealgate.yaml`. Listeners and routes that the answers do not mention are kept. */
export function settingsFromAnswers(answers: Answers, context: SetupContext): EntryChange[] {
  const { hostname, timeZone, authority } = answers;
  const currentEntry = valuesOf(context.text, context.shared);
  const desired: Record<string, unknown> = { ...(hostname && { hostname }), ...(timeZone && { timeZone }) };
  if (authority?.kind === 'own' && context.namesAuthority) {
    desired['ca.commonName'] = authorityName(authority.organization);
    for (const key of ['organization', 'country', 'crlUrl'] as const) desired[`ca.${key}`] = authority[key];
  }
  if (!context.staysTryOut) {
    const crlEndpoint = crlListener(answers, hostname ?? String(currentEntry('hostname').value));
    if (crlEndpoint && context.namesAuthority && !currentEntry('web.crl').isWritten)
      desired['web.crl'] = crlEndpoint;
    desired['receive.listeners'] = listeners(currentEntry('receive.listeners').value as Row[], answers);
    desired['send.routes'] = routes(currentEntry('send.routes').value as Row[], answers, context.domains);
    desired.tryOut = false;
  }
  return Object.entries(desired)
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(currentEntry(name).value))
    .map(([name, value]) => ({ path: name.split('.'), value }));
}

export const DEFAULT_SETTINGS = settingsSchema.parse({});

export const domainsOf = ({ models }: ServiceDeps): string[] =>
  [...models.people.domains()].map(({ domain }) => domain);

export async function currentAuthority(deps: ServiceDeps) {
  const { settings, layout } = deps;
  const root = await readAuthority(deps);
  const value = (type: string): string => (root && attributeValues(root.certificate.subject, type)[0]) ?? '';
  // In a cluster, other gateways may already have sent mail.
  const isUnknownOutside = settings.tryOut && !isProcessEnabled('peer', settings, layout);
  return {
    name: value(OID.commonName),
    organization: value(OID.organizationName),
    country: value(OID.countryName),
    crlUrl: root?.facts.crlUrl ?? '',
    mayBeNamed: isUnknownOutside && (await mayRootBeReplaced(deps)),
  };
}

/** Throws AdminRefusal if the senders are missing or are not valid patterns. */
export function ruleSetOf({ book, always }: NonNullable<Answers['rules']>): RuleSet {
  if (book === 'board-and-hr' && always.length === 0)
    throw new AdminRefusal('malformed', 'Specify the senders whose mail is always encrypted.');
  const read = parseRuleSet(ruleSetTemplate(book, always));
  const [problem] = 'problems' in read ? read.problems : read.doubts;
  if (problem || !('book' in read)) throw new AdminRefusal('malformed', problem?.message ?? '');
  return read.book;
}

function configurationWarnings(next: Settings, answers: Answers, domains: readonly string[]): Finding[] {
  const rowOf = rowFinder(next.send.routes);
  const isCloud = answers.mailServer && !('host' in answers.mailServer);
  const unrouted = isCloud ? [] : domains.filter((d) => (rowOf(`postmaster@${d}`)?.domain ?? '*') === '*');
  return [
    ...loopsIn(answers, next),
    ...(next.hostname === DEFAULT_SETTINGS.hostname ? [createFinding('example-name', next.hostname)] : []),
    ...(domains.length === 0 ? [createFinding('no-domain')] : []),
    ...(unrouted.length > 0 ? [createFinding('no-mail-server', unrouted.join(', '))] : []),
    ...(next.receive.listeners.every(({ address }) => isLoopback(address))
      ? [createFinding('not-listening')]
      : []),
  ];
}

export interface Planned {
  readonly plan: SetupPlan;
  readonly change: ChangePlan;
  readonly book: RuleSet | null;
}

export async function planSetup(deps: ServiceDeps, answers: Answers, leaveTryOut: boolean): Promise<Planned> {
  const { settings, models } = deps;
  const leavesTryOut = settings.tryOut && leaveTryOut;
  const staysTryOut = settings.tryOut && !leaveTryOut;
  const [current, desired] = [domainsOf(deps), answers.domains ?? []];
  const removedDomains = current.filter((d) => leavesTryOut && d === DEMO_DOMAIN && !desired.includes(d));
  const addedDomains = desired.filter((domain) => !current.includes(domain));
  const domains = [...current, ...addedDomains].filter((domain) => !removedDomains.includes(domain));

  const root = await currentAuthority(deps);
  const own = root.mayBeNamed && answers.authority?.kind === 'own' ? answers.authority : null;
  const isNew = own && (['organization', 'country', 'crlUrl'] as const).some((key) => own[key] !== root[key]);
  const isExample = leavesTryOut && !own && root.organization === DEFAULT_SETTINGS.ca.organization;

  const text = withSettingsErrors(() => settingsText(settings));
  // A production gateway's other domains may have other servers.
  const context = { domains: answers.domains ?? domains, staysTryOut, namesAuthority: own !== null };
  const shared = await loadState(deps.ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM).catch(
    throwRefusal,
  );
  // Demo mode ignores the cluster's listeners, which apply once it ends.
  const applicable = leavesTryOut ? (changedYaml(text, [{ path: ['tryOut'], value: false }]) ?? text) : text;
  const changes = settingsFromAnswers(answers, { ...context, text: applicable, shared: shared.values });
  if (leavesTryOut) changes.push({ path: ['tryOut'], value: false });
  const change = planChange(
    settings,
    shared,
    inPlace(changes, valuesOf(text, shared.values), shared, settings),
  );
  const { draft } = change;

  const chosen = answers.rules ? ruleSetOf(answers.rules) : null;
  const book = isDeepStrictEqual(chosen, models.policy.published?.book) ? null : chosen;
  const findings = [
    ...(staysTryOut ? [] : configurationWarnings(draft.settings, answers, domains)),
    ...(isExample ? [createFinding('example-authority', root.name)] : []),
  ];
  const plan = {
    ...{ leavesTryOut, settings: change.difference, addedDomains, removedDomains, findings },
    removedUsers: leavesTryOut && !domains.includes(DEMO_DOMAIN) ? sampleUsers(models) : [],
    removedPartners: leavesTryOut ? samplePartners(models) : [],
    authority: isNew ? authorityName(own.organization) : null,
    book: (book && answers.rules?.book) ?? null,
  };
  return { plan, change, book };
}
