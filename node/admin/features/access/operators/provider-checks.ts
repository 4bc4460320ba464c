/**
 * Asks the identity provider whether linked operators are still enabled and still have their roles, by using the refresh
 * token of their last sign-in. One gateway does this for the cluster; all of them enforce what it records.
 */
import type { Grant, GrantEvent } from '#domain/admin/operators/provider-grant.ts';
import { isSessionActive } from '#domain/admin/operators/session.ts';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { waitForCluster } from '#node/admin/server/api/cluster-sync.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { ApiTokensProjection } from '#projections/api-tokens.ts';
import { applyRoleClaim, ROLE_PROBLEMS } from './bind-operator.ts';
import { createCachedDiscovery, formatOidcError, isRefusal, refreshGrant } from './oidc-client.ts';
import { keepsOldRefreshTokens } from './oidc-dialect.ts';
import type { OperatorsService } from './operators-service.ts';
import { openSecret, sealSecret } from './sealed-values.ts';
import { listKnownSessions, type SessionDeps } from './sessions.ts';
import { isWritable, systemActor } from './sign-in-deps.ts';

/** The manual promises 15 minutes. The rest is for the job's interval and the requests. */
export const CHECK_INTERVAL_MS = 14 * MINUTE_MS;
const RETRY_MS = 2 * MINUTE_MS;
/** A check that changes nothing is recorded at this interval. A grace period may therefore end early, but never late. */
const RECORD_INTERVAL_MS = HOUR_MS;

export interface CheckDeps extends SessionDeps {
  readonly models: SessionDeps['models'] & { readonly apiTokens: ApiTokensProjection };
}

/** `refreshToken` is sealed, and present if it must replace the recorded one. */
type Outcome = { readonly refreshToken?: string } & (
  | { readonly kind: 'confirmed' }
  | { readonly kind: 'refused' | 'failed'; readonly problem: string }
);

interface CheckContext {
  readonly deps: CheckDeps;
  readonly operators: OperatorsService;
  readonly getConfiguration: ReturnType<typeof createCachedDiscovery>;
}

export function createProviderChecksJob(
  deps: CheckDeps,
  operators: OperatorsService,
  isLeader: () => Promise<boolean>,
): Job {
  const context = { deps, operators, getConfiguration: createCachedDiscovery(deps) };
  const startedMs = deps.nowMs();
  const nextCheckMs = new Map<string, number>();

  function findDueGrant(operator: string) {
    const { signIn, apiTokens } = deps.models;
    const grant = signIn.getGrant(operator);
    const nowMs = deps.nowMs();
    const { confirmedAt } = signIn.getProviderAccount(operator);
    const dueMs =
      nextCheckMs.get(operator) ?? (confirmedAt < startedMs ? 0 : confirmedAt + CHECK_INTERVAL_MS);
    if (!grant?.refreshToken || nowMs < dueMs) return null;
    const hasAccess =
      apiTokens.listActiveTokens(operator, nowMs).length > 0 ||
      listKnownSessions(deps).some(
        ([, session]) => session.operator === operator && isSessionActive(session, nowMs),
      );
    return hasAccess ? { ...grant, refreshToken: grant.refreshToken } : null;
  }

  return {
    name: 'check operators at the identity provider',
    intervalMs: 15 * SECOND_MS,
    runAtStart: true,
    async run(signal) {
      for (const operator of deps.models.signIn.operatorsWithGrants()) {
        if (findDueGrant(operator) === null || !(await operators.findAccount(operator))?.enabled) continue;
        // A refresh token may work only once, so it must be the newest, and its successor must be recordable.
        if (signal.aborted || !(await isWritable(deps)) || !(await isLeader())) return;
        await waitForCluster(deps);
        const grant = findDueGrant(operator);
        const { provider } = deps.models.signIn.settings;
        if (grant === null || provider === null || deps.outbox.hasGrantEvent(operator)) continue;
        const outcome = await checkAtProvider(context, operator, provider, grant);
        nextCheckMs.set(operator, deps.nowMs() + (outcome.kind === 'failed' ? RETRY_MS : CHECK_INTERVAL_MS));
        await recordOutcome(deps, operator, grant.id, outcome);
      }
    },
  };
}

async function checkAtProvider(
  { deps, operators, getConfiguration }: CheckContext,
  operator: string,
  provider: Provider,
  grant: Grant & { refreshToken: string; tokenAt: number },
): Promise<Outcome> {
  let replacement: Pick<Outcome, 'refreshToken'> = {};
  try {
    const configuration = await getConfiguration(provider);
    const currentToken = await openSecret(deps, grant.refreshToken);
    const { refreshToken = currentToken, loadClaims } = await refreshGrant(
      configuration,
      provider,
      grant,
      currentToken,
    );
    const isOldTokenValid =
      keepsOldRefreshTokens(configuration.serverMetadata()) && deps.nowMs() - grant.tokenAt < DAY_MS;
    // The provider may have invalidated the old token, so the new one is kept even if the rest fails.
    if (refreshToken !== currentToken && !isOldTokenValid)
      replacement = { refreshToken: await sealSecret(deps, refreshToken) };
    const currentClaims = await loadClaims();
    const problem =
      currentClaims && (await applyRoleClaim(deps, operators, provider, operator, currentClaims));
    return problem
      ? { kind: 'refused', problem: ROLE_PROBLEMS[problem] }
      : { kind: 'confirmed', ...replacement };
  } catch (error) {
    const losesLastRole = error instanceof AdminRefusal && error.code === 'last-administrator';
    if (losesLastRole) return { kind: 'refused', problem: ROLE_PROBLEMS['last-administrator'] };
    return {
      kind: isRefusal(error) ? 'refused' : 'failed',
      problem: formatOidcError(error),
      ...replacement,
    };
  }
}

async function recordOutcome(
  deps: CheckDeps,
  operator: string,
  grantId: string,
  outcome: Outcome,
): Promise<void> {
  const { confirmedAt, failure } = deps.models.signIn.getProviderAccount(operator);
  const { refreshToken } = outcome;
  const at = deps.nowMs();
  const common = { operator, grantId, at };
  const add = (event: GrantEvent) => deps.outbox.add({ id: operator, event, by: systemActor(at) });
  if (outcome.kind === 'confirmed') {
    if (refreshToken || failure || at - confirmedAt >= RECORD_INTERVAL_MS)
      await add({ type: 'ProviderAccountConfirmed', ...common, ...(refreshToken && { refreshToken }) });
    return;
  }
  const { problem } = outcome;
  if (outcome.kind === 'refused') {
    deps.log.warn({ operator, problem }, 'the identity provider no longer accepts this operator');
    await add({ type: 'ProviderAccountRefused', ...common, problem });
  } else if (refreshToken || !failure) {
    deps.log.warn({ operator, problem }, 'cannot check this operator at the identity provider');
    await add({ type: 'ProviderCheckFailed', ...common, problem, ...(refreshToken && { refreshToken }) });
  }
}
