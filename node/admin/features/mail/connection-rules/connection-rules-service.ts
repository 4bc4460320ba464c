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
import { type AffectedMessages, findAffectedMessages, readRecentRejections } from './receive-journal.ts';

export type LimitName = keyof ReceiveLimits;

export interface LimitRow {
  readonly name: LimitName;
  /** The effective value. */
  readonly value: number | string | ReceiveLimits['dns'] | null;
  readonly from: 'log' | 'settings';
  /** The value from `sealgate.yaml`, or the default if it is not set there. */
  readonly inSettings: number | string | null;
}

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

const LIMIT_NAMES = Object.keys(receiveLimitsSchema.shape) as readonly LimitName[];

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

/** The session log and the DNS checks cannot be set in `sealgate.yaml`. */
function getConfiguredLimit(receive: Settings['receive'], name: LimitName): LimitRow['inSettings'] {
  if (name === 'sessionLog') return 'none';
  return name === 'dns' ? null : receive[name];
}

/** The effective value of each limit and where it comes from. */
export function buildLimitRows(limits: ReceiveLimits, { receive }: Settings): LimitRow[] {
  return LIMIT_NAMES.map((name) => {
    const configured = getConfiguredLimit(receive, name);
    const override = limits[name];
    return {
      name,
      value: override ?? configured,
      from: override === undefined ? 'settings' : 'log',
      inSettings: configured,
    };
  });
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
      const unknownListeners = rules.flatMap((rule) =>
        (rule.listeners ?? []).flatMap((name) => (listenerEndpoint(name) ? [] : [`${rule.name}: ${name}`])),
      );
      const problems = unknownListeners.map((message) => ({
        line: null,
        path: 'listeners',
        message: `${message}: sealgate.yaml has no listener with this name`,
      }));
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
      const { peer, listener, source, sender, recipient, isSecure, localAddress, localPort } = query;
      const parsed = source === undefined ? { rules: models.connectionPolicy.rules } : parseRulesYaml(source);
      if ('problems' in parsed) {
        const [first] = parsed.problems;
        throw new AdminRefusal('malformed', 'listeners.invalidRule', {
          line: first?.line ?? '?',
          detail: first?.message ?? '',
        });
      }
      const findRule = compileRules(parsed.rules, createPeerMatcher);
      const selected = listeners.filter(({ name }) => listener === undefined || name === listener);
      if (selected.length === 0) throw new AdminRefusal('unknown', 'listeners.notFound');
      const { dns = {} } = models.connectionPolicy.limits;
      return selected.map(({ name, zone, address, port, peers }) => {
        const endpoint = { localAddress: localAddress ?? address, localPort: localPort ?? port };
        const isAccepted = peers.length === 0 || createPeerMatcher(peers)(peer);
        const match = isAccepted ? findRule({ peer, listener: name, ...endpoint }) : null;
        const envelopeSender = sender === '' ? null : sender && normalizeAddress(sender);
        const record = {
          sender: envelopeSender,
          recipient: recipient && normalizeAddress(recipient),
          isSecure,
        };
        const defaultDnsChecks =
          zone === 'outside'
            ? { ...dns, recipientDomain: 'off' as const }
            : { recipientDomain: dns.recipientDomain };
        const rejection = isAccepted ? null : POLICY_REJECTIONS.connection;
        const explanation = explainConnection(match, record, defaultDnsChecks, rejection);
        return { listener: name, zone, rule: match?.rule ?? null, ...explanation };
      });
    },
    /** This gateway's rejections, newest first. */
    listRejections: async () => readRecentRejections(layout.trace),
  };
}
