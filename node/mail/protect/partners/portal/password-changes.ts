/** Lets a partner choose a PDF password in the portal: from an invitation, or while signed in. */

import { currentPassword } from '#domain/partners/pdf/pdf-pair.ts';
import { isPasswordProblem } from '#node/mail/protect/partners/pdf/password-commands.ts';
import type { OpenedLink } from '#node/partners/pdf-passwords/link-token.ts';
import {
  isInvitationUsed,
  readPair,
  registerPartner,
  setPassword,
} from '#node/partners/pdf-passwords/pair-passwords.ts';
import type { PasswordResult, PortalBackend } from '#node/partners/portal/backend/port.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import { type BackendDeps, createMeta } from './backend-deps.ts';
import { openLinkToken } from './links.ts';
import { loadValidSession } from './session-validity.ts';
import { orUnavailable } from './unavailable.ts';

export async function register(
  deps: BackendDeps,
  { link: token, password }: Request<PortalBackend['register']>,
): Promise<PasswordResult> {
  const opened = await openLinkToken(deps, 'pdf-invitation', token);
  if (!opened) return { kind: 'unknown' };
  if (opened.expired) return { kind: 'expired' };
  return orUnavailable(() => registerPassword(deps, opened.link, password));
}

async function registerPassword(
  deps: BackendDeps,
  link: OpenedLink['link'],
  password: string,
): Promise<PasswordResult> {
  const pair = { sender: link.sender, recipient: link.recipient };
  if (await isInvitationUsed(deps.ledger, pair, link.sentAtMs)) return { kind: 'used' };
  const meta = createMeta(deps, link.recipient, 'self-registration');
  const result = await registerPartner(deps, deps.models.pdf.policy, pair, password, meta);
  if (result.kind === 'refused') return toRefusalResult(result.refusal);
  return { kind: 'registered' };
}

export async function changePassword(
  deps: BackendDeps,
  { session: token, password }: Request<PortalBackend['changePassword']>,
): Promise<PasswordResult> {
  const portalSession = await loadValidSession(deps, token);
  if (!portalSession) return { kind: 'expired' };
  const pair = { sender: portalSession.pairSender, recipient: portalSession.recipient };
  const credentials = { password, origin: 'chosen', spoolId: '' } as const;
  return orUnavailable(async () => {
    const current = currentPassword(await readPair(deps.ledger, pair), deps.nowMs());
    if (current?.version !== portalSession.password) return { kind: 'elsewhere' };
    const meta = createMeta(deps, portalSession.recipient, 'changed by the partner');
    const result = await setPassword(deps, deps.models.pdf.policy, pair, credentials, meta);
    return result.kind === 'refused' ? toRefusalResult(result.refusal) : { kind: 'registered' };
  });
}

function toRefusalResult(reason: string): PasswordResult {
  return isPasswordProblem(reason) ? { kind: 'refused', problem: reason } : { kind: 'expired' };
}
