/** Opens the links that lead to the portal, and describes the page that each one shows. */

import { getDomain } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import {
  findChosenPasswordTime,
  pairVisibleTo,
  pdfPairStream,
  pdfUsername,
  replyPasswords,
} from '#domain/partners/pdf/pdf-pair.ts';
import { type Branding, getDomainBranding } from '#node/partners/page-kit/branding.ts';
import { type OpenedLink, openLink } from '#node/partners/pdf-passwords/link-token.ts';
import type { LinkState, PortalBackend } from '#node/partners/portal/backend/port.ts';
import type { Request } from '#node/platform/ipc/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { BackendDeps } from './backend-deps.ts';
import { allowedCodeMethods } from './sign-in-codes.ts';

export function openLinkToken(
  deps: BackendDeps,
  purpose: 'pdf-reply' | 'pdf-invitation',
  token: string,
): Promise<OpenedLink | null> {
  return openLink(deps.keys, purpose, token, deps.nowMs());
}

/** Returns null unless the token is a reply link that has not expired. */
export async function openValidLink(deps: BackendDeps, token: string): Promise<OpenedLink['link'] | null> {
  const opened = await openLinkToken(deps, 'pdf-reply', token);
  return opened?.expired === false ? opened.link : null;
}

export async function inspectLink(
  deps: BackendDeps,
  { link }: Request<PortalBackend['open']>,
): Promise<LinkState> {
  const reply = await openLinkToken(deps, 'pdf-reply', link);
  return reply
    ? describeLink(deps, reply, 'reply')
    : describeLink(deps, await openLinkToken(deps, 'pdf-invitation', link), 'invitation');
}

async function describeLink(
  deps: BackendDeps,
  opened: OpenedLink | null,
  kind: 'reply' | 'invitation',
): Promise<LinkState> {
  const { models, nowMs } = deps;
  if (!opened) return { kind: 'unknown' };
  const { link, expired } = opened;
  const language = getLanguage(models, { ...link, pairSender: link.sender });
  const branding = getBranding(models, link.writer, language);
  if (expired) return { kind: 'expired', branding, language };
  const charactersMin = models.pdf.policy.chosenCharactersMin;
  const pair = pairVisibleTo(models.pdf.getPair(link.sender, link.recipient), link.password);
  const chosenAtMs = findChosenPasswordTime(pair, link.sentAtMs, nowMs());
  const stream = pdfPairStream(link.sender, link.recipient);
  const passwords = kind === 'reply' ? replyPasswords(pair, link.sentAtMs) : [];
  const isNumeric = await areAllNumeric(deps, stream, passwords);
  const username = pdfUsername(link.sender, link.recipient);
  const codeMethods = allowedCodeMethods(models, link);
  return {
    kind,
    branding,
    language,
    sender: link.writer,
    username,
    isNumeric,
    codeMethods,
    charactersMin,
    chosenAtMs,
  };
}

/** Whether there are passwords, and all were generated and consist of digits. */
async function areAllNumeric(
  { pdfKeys }: BackendDeps,
  stream: string,
  passwords: ReturnType<typeof replyPasswords>,
): Promise<boolean> {
  const checks = passwords.map(
    async ({ version, origin }) =>
      origin === 'made' && /^\d+$/.test(await pdfKeys.pdfPassword({ stream, version }).catch(() => '')),
  );
  return checks.length > 0 && (await Promise.all(checks)).every(Boolean);
}

export function getBranding(models: ReadModels, sender: string, language: Language): Branding {
  return getDomainBranding(models, getDomain(sender), language);
}

export function getLanguage(
  models: ReadModels,
  link: { pairSender: string; recipient: string; writer: string },
): Language {
  const chosenLanguage = models.pdf.getPair(link.pairSender, link.recipient).language;
  return chosenLanguage ?? models.users.findDomain(link.writer)?.settings.language ?? 'en';
}
