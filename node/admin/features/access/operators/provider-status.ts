/** The result of the account checks at the identity provider, as a status for each operator and as alerts. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Alert, type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { SignInProjection } from '#projections/sign-in.ts';

const FAILURE_ALERT_MS = 10 * MINUTE_MS; // Several retries.

export interface ProviderCheck {
  /** `no-refresh-token`: the provider issued none. `no-sign-in`: the operator has not signed in since checks began. */
  readonly status: 'confirmed' | 'failing' | 'refused' | 'no-refresh-token' | 'no-sign-in';
  /** The provider's last recorded confirmation. May lag the last check by an hour. */
  readonly confirmedAtMs: number | null;
  /** Why the check fails, or why the provider refused. */
  readonly problem: string | null;
}

/** Null if the operator is not checked. */
export function getProviderCheck(signIn: SignInProjection, operator: string): ProviderCheck | null {
  if (signIn.getTokenDeadline(operator) === null) return null;
  const { confirmedAt, failure, refusal } = signIn.getProviderAccount(operator);
  const grant = signIn.getGrant(operator);
  const toCheck = (status: ProviderCheck['status'], problem: string | null = null): ProviderCheck => ({
    status,
    confirmedAtMs: confirmedAt || null,
    problem,
  });
  if (refusal !== null) return toCheck('refused', refusal);
  if (grant === null) return toCheck('no-sign-in');
  if (grant.refreshToken === null) return toCheck('no-refresh-token');
  return failure === null ? toCheck('confirmed') : toCheck('failing', failure.problem);
}

const formatUtc = (ms: number): string => `${new Date(ms).toISOString().replace('T', ' ').slice(0, 19)} UTC`;

export const providerAlerts =
  (models: Pick<ReadModels, 'signIn' | 'apiTokens' | 'operators'>): AlertSource =>
  (nowMs) =>
    [...models.operators.all()].flatMap(({ operatorId, status }) =>
      status === 'enabled' ? operatorAlerts(models, operatorId, nowMs) : [],
    );

function operatorAlerts(
  { signIn, apiTokens }: Pick<ReadModels, 'signIn' | 'apiTokens'>,
  name: string,
  nowMs: number,
): Alert[] {
  const tokens = apiTokens.listActiveTokens(name, nowMs);
  const check = getProviderCheck(signIn, name);
  const deadline = signIn.getTokenDeadline(name);
  const { failure } = signIn.getProviderAccount(name);
  const hasAccess = tokens.length > 0 || signIn.hasActiveSession(name, nowMs);
  const alerts: Alert[] = [];
  if (check?.status === 'failing' && failure && hasAccess && nowMs - failure.at >= FAILURE_ALERT_MS)
    alerts.push(createAlert('amber', 'sso-check-failing', { name, reason: failure.problem }));
  const isUnchecked = check?.status === 'no-sign-in' || check?.status === 'no-refresh-token';
  if (tokens.some(({ createdAt: createdAtMs }) => signIn.isTokenSuspended(name, createdAtMs, nowMs)))
    alerts.push(createAlert('amber', 'sso-tokens-suspended', { name }));
  else if (isUnchecked && deadline !== null && tokens.length > 0)
    alerts.push(createAlert('amber', 'sso-tokens-unchecked', { name, time: formatUtc(deadline) }));
  return alerts;
}
