/** The door for the management: rules and limits from the read models, changes by their decider, the past from the journal. */
import { stringify } from 'yaml';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { compileRules, explainVisit } from '#domain/mail/connection-rules/compiled-rules.ts';
import { DOOR_STREAM, doorDecider } from '#domain/mail/connection-rules/connection-policy.ts';
import { type ConnectionRule, readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import { type ReceiveLimits, receiveLimitsSchema } from '#domain/mail/connection-rules/receive-limits.ts';
import { DOOR_REFUSALS } from '#domain/mail/connection-rules/rejections.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { listenersForDevices } from '#node/mail/receive/device-listeners.ts';
import { peersIn } from '#node/platform/auth/peer-list.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type {
  ConnectionQuery,
  ConnectionRuleProblem,
  ConnectionRulesChange,
  ConnectionRulesChangeResult,
  ConnectionRulesState,
  ConnectionVerdict,
  LimitName,
  LimitRow,
} from './connection-rules-types.ts';
import { affectedMessages, recentRejections } from './receive-journal.ts';

const LOOKBACK_MS = 7 * 86_400_000; // A server that sends once a week is seen.
const PROBLEMS_MAX = 50;

const LIMIT_NAMES = Object.keys(receiveLimitsSchema.shape) as readonly LimitName[];

type ReadSource =
  | { readonly rules: readonly ConnectionRule[] }
  | { readonly problems: readonly ConnectionRuleProblem[] };

function readSource(source: string): ReadSource {
  const yaml = readYaml(source);
  if ('problems' in yaml) return { problems: yaml.problems.map((problem) => ({ ...problem, path: '' })) };
  const read = readConnectionRules(yaml.value);
  if ('rules' in read) return read;
  const problems = read.problems.slice(0, PROBLEMS_MAX).map((problem) => ({
    line: yaml.lineOf(problem.path.split('.').filter(Boolean)),
    ...problem,
  }));
  return { problems };
}

/** Which value counts, and whose it is. */
export function limitRows(limits: ReceiveLimits, { receive }: Settings): LimitRow[] {
  return LIMIT_NAMES.map((name) => {
    const written = name === 'sessionLog' ? 'none' : name === 'dns' ? null : receive[name];
    const set = limits[name];
    return { name, value: set ?? written, from: set === undefined ? 'settings' : 'log', inSettings: written };
  });
}

/** As `receive` has it; what is no address is asked about as it stands. */
function canonical(written: string): string {
  const parsed = parseMailbox(written);
  return parsed.ok ? parsed.address.text : written;
}

export type ConnectionRulesService = ReturnType<typeof connectionRulesService>;

export function connectionRulesService(deps: ServiceDeps) {
  const { models, settings, layout } = deps;
  const listeners = [...settings.receive.listeners, ...listenersForDevices(settings)];
  const local = (name: string) => {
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
        limits: limitRows(limits, settings),
        listeners: listeners.map(({ name, zone }) => ({ name, zone })),
      };
    },
    async setRules(
      {
        source,
        version = models.connectionPolicy.version,
        dryRun = false,
        anyway = false,
      }: ConnectionRulesChange,
      by: Actor,
    ): Promise<ConnectionRulesChangeResult> {
      const read = readSource(source);
      if ('problems' in read) return { done: false, problems: read.problems, missed: [] };
      const { rules } = read;
      const unknown = rules.flatMap((rule) =>
        (rule.listeners ?? []).flatMap((name) => (local(name) ? [] : [`${rule.name}: ${name}`])),
      );
      const problems = unknown.map((message) => ({
        line: null,
        path: 'listeners',
        message: `${message}: sealgate.yaml has no listener of this name`,
      }));
      if (problems.length > 0) return { done: false, problems, missed: [] };
      const ruleFor = compileRules(rules, peersIn);
      const missed = anyway
        ? []
        : await affectedMessages(layout.trace, ruleFor, local, by.atMs - LOOKBACK_MS);
      if (dryRun || missed.length > 0) return { done: false, problems, missed };
      const command = { type: 'SetConnectionRules', rules, version, at: by.atMs } as const;
      await perform(deps, doorDecider, DOOR_STREAM, command, by);
      return { done: true, problems, missed };
    },
    /** Null takes a limit back to `sealgate.yaml`; what is absent stays. */
    async setLimits(change: { readonly [K in LimitName]?: ReceiveLimits[K] | null | undefined }, by: Actor) {
      const all = { ...models.connectionPolicy.limits, ...change };
      const kept = Object.entries(all).filter(([, value]) => value !== null && value !== undefined);
      const limits = receiveLimitsSchema.parse(Object.fromEntries(kept));
      await perform(deps, doorDecider, DOOR_STREAM, { type: 'SetReceiveLimits', limits, at: by.atMs }, by);
    },
    async explain({
      peer,
      listener,
      source,
      sender,
      recipient,
      isSecure,
      localAddress,
      localPort,
    }: ConnectionQuery): Promise<readonly ConnectionVerdict[]> {
      const read = source === undefined ? { rules: models.connectionPolicy.rules } : readSource(source);
      if ('problems' in read) {
        const [first] = read.problems;
        throw new AdminRefusal('malformed', `Line ${first?.line ?? '?'}: ${first?.message ?? ''}`);
      }
      const ruleFor = compileRules(read.rules, peersIn);
      const request = listeners.filter(({ name }) => listener === undefined || name === listener);
      if (request.length === 0) throw new AdminRefusal('unknown', 'There is no listener of this name.');
      const { dns = {} } = models.connectionPolicy.limits;
      return request.map(({ name, zone, address, port, peers }) => {
        const at = { localAddress: localAddress ?? address, localPort: localPort ?? port };
        const isTaken = peers.length === 0 || peersIn(peers)(peer);
        const found = isTaken ? ruleFor({ peer, listener: name, ...at }) : null;
        const written = sender === '' ? null : sender && canonical(sender);
        const mail = { sender: written, recipient: recipient && canonical(recipient), isSecure };
        const forAll =
          zone === 'outside'
            ? { ...dns, recipientDomain: 'off' as const }
            : { recipientDomain: dns.recipientDomain };
        const explanation = explainVisit(found, mail, forAll, isTaken ? null : DOOR_REFUSALS.connection);
        return { listener: name, zone, rule: found?.rule ?? null, ...explanation };
      });
    },
    /** Of this gateway, newest first. */
    refused: async () => recentRejections(layout.trace),
  };
}
