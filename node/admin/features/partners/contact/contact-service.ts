/** Manages the contact page, upload links and sending limits. */

import { randomBytes } from 'node:crypto';
import { getDomain } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type ContactSettings, contactSetting } from '#domain/partners/contact/contact-settings.ts';
import {
  type UploadLinkState,
  uploadLinkDecider,
  uploadLinkState,
  uploadLinkStream,
} from '#domain/partners/contact/upload-link.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import {
  effectiveNowMs,
  perform,
  recordSetting,
  type ServiceDeps,
} from '#node/admin/server/api/service-deps.ts';
import { getWebmailUrl } from '#node/partners/page-kit/branding.ts';
import {
  contactUrl,
  deriveUploadId,
  deriveUploadToken,
  toUploadSecret,
  uploadUrl,
} from '#node/partners/webmail/protocol/visitor-links.ts';

export interface ContactOverview {
  readonly settings: ContactSettings;
  /** The URL of each contact page. Empty while webmail has no server or no URL. */
  readonly urls: readonly string[];
}

export interface UploadLinkRow {
  readonly id: string;
  /** The user who receives the uploads. */
  readonly owner: string;
  /** The external address that the link is for. */
  readonly issuedTo: string;
  readonly state: UploadLinkState;
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
}

interface CreateLinkRequest {
  readonly owner: string;
  readonly issuedTo: string;
  readonly days?: number | undefined;
}

export function contactService(deps: ServiceDeps) {
  const { models } = deps;
  const { contact, users, webmail } = models;
  const findWebmailUrl = (domain: string): string | null =>
    (webmail.hasServers() && getWebmailUrl(models, domain)) || null;
  function parseInternalAddress(text: string): string {
    const address = parseAddressInput(text);
    if (users.findDomain(address) === null)
      throw new AdminRefusal('malformed', 'contact.notInternal', { address });
    return address;
  }
  return {
    async settings(): Promise<ContactOverview> {
      const urls = [...users.domains()].flatMap(({ domain }) => {
        const url = contact.listMailboxes(domain).length > 0 ? findWebmailUrl(domain) : null;
        return url === null ? [] : [contactUrl(url, domain)];
      });
      return { settings: contact.settings, urls };
    },
    async setSettings({ settings }: { settings: ContactSettings }, actor: Actor) {
      // A mailbox whose mail domain has been removed must not prevent other changes.
      const known = new Set(contact.settings.mailboxes.map(({ address }) => address));
      const mailboxes = settings.mailboxes.map(({ address, label }) => ({
        address: known.has(address) ? address : parseInternalAddress(address),
        label,
      }));
      await recordSetting(deps, contactSetting, { ...settings, mailboxes }, actor);
    },
    /** Newest first. */
    async links(request: PageRequest): Promise<Page<UploadLinkRow>> {
      const nowMs = effectiveNowMs(deps);
      const rows = [...contact.links]
        .filter(([id, { owner, issuedTo }]) => matchesSearch(request.search, id, owner, issuedTo))
        .map(([id, link]) => ({
          id,
          owner: link.owner,
          issuedTo: link.issuedTo,
          state: uploadLinkState(link, nowMs),
          createdAtMs: link.createdAt,
          expiresAtMs: link.expiresAt,
        }));
      return paginate(rows.reverse(), request);
    },
    async createLink(
      request: CreateLinkRequest,
      actor: Actor,
    ): Promise<{ id: string; url: string; expiresAtMs: number }> {
      const owner = parseInternalAddress(request.owner);
      const issuedTo = parseAddressInput(request.issuedTo);
      if (users.findOrganisation(issuedTo) === users.findOrganisation(owner))
        throw new AdminRefusal('malformed', 'contact.notExternal', { address: issuedTo });
      if (!contact.settings.uploadLinks) throw new AdminRefusal('not-allowed', 'contact.uploadLinksOff');
      const webmailUrl = findWebmailUrl(getDomain(owner));
      if (webmailUrl === null) throw new AdminRefusal('not-allowed', 'contact.needsWebmail');
      const token = deriveUploadToken(toUploadSecret(randomBytes(32)));
      const id = deriveUploadId(token);
      const expiresAt = actor.atMs + (request.days ?? contact.settings.uploadDays) * DAY_MS;
      const command = { type: 'CreateUploadLink', owner, issuedTo, expiresAt } as const;
      await perform(deps, uploadLinkDecider, uploadLinkStream(id), command, actor);
      return { id, url: uploadUrl(webmailUrl, token), expiresAtMs: expiresAt };
    },
    async revokeLink({ id }: { id: string }, actor: Actor) {
      if (!contact.links.has(id)) throw new AdminRefusal('unknown', 'contact.noUploadLink');
      await perform(deps, uploadLinkDecider, uploadLinkStream(id), { type: 'RevokeUploadLink' }, actor);
    },
  };
}
