/** Connection rules and receive limits, and the recent rejections from the journal. */

import { stringify } from 'yaml';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  compileRules,
  type ExplainedConnection,
  explainConnection,
} from '#domain/mail/connection-rules/compiled-rules.ts';
import {
  CONNECTION_POLICY_STREAM,
  connectionPolicyDecider,
} from '#domain/mail/connection-rules/connection-policy.ts';
import { type ConnectionRule, readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import { type ReceiveLimits, receiveLimitsSchema } from '#domain/mail/connection-rules/receive-limits.ts';
import { POLICY_REJECTIONS } from '#domain/mail/connection-rules/rejections.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { buildDeviceListeners } from '#node/mail/receive/device-listeners.ts';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { buildLimitRows, type LimitName, type LimitRow } from './limit-rows.ts';
import { type AffectedMessages, findAffectedMessages, readRecentRejections } from './receive-journal.ts';

export interface ConnectionRulesState {
  readonly rules: readonly ConnectionRule[];
  /** The rules as YAML. */
  readonly source: string;
  /** The version of the rules; pass it back with a change. */
  readonly version: number;
  readonly limits: readonly LimitRow[];
  readonly listeners: readonly { readonly name: string; readonly zone: 'inside' | 'outside' }[];
}

export interface ConnectionRuleProblem {
  /** 1-based; null if the problem concerns the whole document. */
  readonly line: number | null;
  readonly path: string;
  readonly message: string;
}

export interface ConnectionRulesChange {
  /** YAML. */
  readonly source: string;
  /** If absent, the current rules are replaced unconditionally. */
  readonly version?: number | undefined;
  /** Validate only. */
  readonly dryRun?: boolean | undefined;
  /** Save even if recently accepted messages would have been rejected. */
  readonly anyway?: boolean | undefined;
}

export interface ConnectionRulesChangeResult {
  readonly done: boolean;
  readonly problems: readonly ConnectionRuleProblem[];
  /** Recent messages that the new rules would have rejected. */
  readonly missed: readonly AffectedMessages[];
}

export interface ConnectionQuery {
  readonly peer: string;
  /** If absent, all listeners. */
  readonly listener?: string | undefined;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  /** Empty for the null sender. */
  readonly sender?: string | undefined;
  readonly recipient?: string | undefined;
  readonly isSecure?: boolean | undefined;
  /** Rules to evaluate instead of the saved ones. */
  readonly source?: string | undefined;
}

export interface ConnectionVerdict extends ExplainedConnection {
  readonly listener: string;
  readonly zone: 'inside' | 'outside';
  /** Null if no rule matches. */
  readonly rule: ConnectionRule | null;
}

const LOOKBACK_MS = 7 * DAY_MS; // Long enough to include a server that sends weekly.
const PROBLEMS_MAX = 50;

type Listener = Pick<
  Settings['receive']['listeners'][number],
  'name' | 'zone' | 'address' | 'port' | 'peers'
>;

type ParsedRules =
  { readonly rules: readonly ConnectionRule[] } | { readonly problems: readonly ConnectionRuleProblem[] };

export function parseRulesYaml(source: string): ParsedRules {
  const yaml = readYaml(source);
  if ('problems' in yaml) return { problems: yaml.problems.map((problem) => ({ ...problem, path: '' })) };
  const parsed = readConnectionRules(yaml.value);
  if ('rules' in parsed) return parsed;
  const problems = parsed.problems.slice(0, PROBLEMS_MAX).map((problem) => ({
    line: yaml.getLine(problem.path.split('.').filter(Boolean)),
    ...problem,
  }));
  return { problems };
}

/** Normalises an address as `receive` does. An invalid one is passed through unchanged. */
function normalizeAddress(address: string): string {
  const parsed = parseMailbox(address);
  return parsed.ok ? parsed.address.text : address;
}

export function createConnectionRulesService(deps: ServiceDeps) {
  const { models, settings, layout } = deps;
  const listeners = [...settings.receive.listeners, ...buildDeviceListeners(settings)];
  const listenerEndpoint = (name: string) => {
    const listener = listeners.find((item) => item.name === name);
    return listener ? { localAddress: listener.address, localPort: listener.port } : null;
  };
  return {
    async state(): Promise<ConnectionRulesState> {
      const { rules, version, limits } = models.connectionPolicy;
      return {
        rules,
        source: rules.length === 0 ? '' : stringify(rules, { lineWidth: 110 }),
        version,
        limits: buildLimitRows(limits, settings),
        listeners: listeners.map(({ name, zone }) => ({ name, zone })),
      };
    },
    async setRules(change: ConnectionRulesChange, actor: Actor): Promise<ConnectionRulesChangeResult> {
      const {
        source,
        version = models.connectionPolicy.version,
        dryRun = false,
        anyway: force = false,
      } = change;
      const parsed = parseRulesYaml(source);
      if ('problems' in parsed) return { done: false, problems: parsed.problems, missed: [] };
      const { rules } = parsed;
      const problems = findUnknownListeners(rules, listeners);
      if (problems.length > 0) return { done: false, problems, missed: [] };
      const findRule = compileRules(rules, createPeerMatcher);
      const affected = force
        ? []
        : await findAffectedMessages(layout.trace, findRule, listenerEndpoint, actor.atMs - LOOKBACK_MS);
      if (dryRun || affected.length > 0) return { done: false, problems, missed: affected };
      const command = { type: 'SetConnectionRules', rules, version } as const;
      await perform(deps, connectionPolicyDecider, CONNECTION_POLICY_STREAM, command, actor);
      return { done: true, problems, missed: affected };
    },
    /** Null resets a limit to the value in `sealgate.yaml`; omitted limits are unchanged. */
    async setLimits(
      change: { readonly [K in LimitName]?: ReceiveLimits[K] | null | undefined },
      actor: Actor,
    ) {
      const merged = { ...models.connectionPolicy.limits, ...change };
      const overrides = Object.entries(merged).filter(([, value]) => value !== null && value !== undefined);
      const limits = receiveLimitsSchema.parse(Object.fromEntries(overrides));
      const command = { type: 'SetReceiveLimits', limits } as const;
      await perform(deps, connectionPolicyDecider, CONNECTION_POLICY_STREAM, command, actor);
    },
    async explain(query: ConnectionQuery): Promise<readonly ConnectionVerdict[]> {
      const { listener, source } = query;
      const rules = source === undefined ? models.connectionPolicy.rules : requireValidRules(source);
      const findRule = compileRules(rules, createPeerMatcher);
      const selected = listeners.filter(({ name }) => listener === undefined || name === listener);
      if (selected.length === 0) throw new AdminRefusal('unknown', 'listeners.notFound');
      const { dns = {} } = models.connectionPolicy.limits;
      return selected.map((item) => explainForListener(item, query, findRule, dns));
    },
    /** This gateway's rejections, newest first. */
    listRejections: async () => readRecentRejections(layout.trace),
  };
}

function requireValidRules(source: string): readonly ConnectionRule[] {
  const parsed = parseRulesYaml(source);
  if ('rules' in parsed) return parsed.rules;
  const [first] = parsed.problems;
  throw new AdminRefusal('malformed', 'listeners.invalidRule', {
    line: first?.line ?? '?',
    detail: first?.message ?? '',
  });
}

function findUnknownListeners(
  rules: readonly ConnectionRule[],
  listeners: readonly Listener[],
): ConnectionRuleProblem[] {
  const isKnown = (name: string): boolean => listeners.some((listener) => listener.name === name);
  return rules.flatMap((rule) =>
    (rule.listeners ?? [])
      .filter((name) => !isKnown(name))
      .map((name) => ({
        line: null,
        path: 'listeners',
        message: `${rule.name}: ${name}: sealgate.yaml has no listener with this name`,
      })),
  );
}

function explainForListener(
  { name, zone, address, port, peers }: Listener,
  { peer, sender, recipient, isSecure, localAddress, localPort }: ConnectionQuery,
  findRule: ReturnType<typeof compileRules>,
  dns: NonNullable<ReceiveLimits['dns']>,
): ConnectionVerdict {
  const endpoint = { localAddress: localAddress ?? address, localPort: localPort ?? port };
  const isAccepted = peers.length === 0 || createPeerMatcher(peers)(peer);
  const match = isAccepted ? findRule({ peer, listener: name, ...endpoint }) : null;
  const transaction = {
    sender: sender === '' ? null : sender && normalizeAddress(sender),
    recipient: recipient && normalizeAddress(recipient),
    isSecure,
  };
  const defaultDnsChecks =
    zone === 'outside'
      ? { ...dns, recipientDomain: 'off' as const }
      : { recipientDomain: dns.recipientDomain };
  const rejection = isAccepted ? null : POLICY_REJECTIONS.connection;
  const explanation = explainConnection(match, transaction, defaultDnsChecks, rejection);
  return { listener: name, zone, rule: match?.rule ?? null, ...explanation };
}
