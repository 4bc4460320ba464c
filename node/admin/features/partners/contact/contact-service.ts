/** Manages the contact page, upload links and sending limits. */

import { randomBytes } from 'node:crypto';
import { domainOf } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type ContactSettings, contactSetting } from '#domain/partners/contact/contact-settings.ts';
import {
  type UploadLinkState,
  uploadLinkDecider,
  uploadLinkState,
  uploadLinkStream,
} from '#domain/partners/contact/upload-link.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import {
  clockOf,
  matches,
  paginate,
  perform,
  recordSetting,
  type ServiceDeps,
} from '#node/admin/server/api/service-deps.ts';
import { webmailUrlOf } from '#node/partners/page-kit/branding.ts';
import {
  contactUrl,
  uploadIdOf,
  uploadSecretOf,
  uploadTokenOf,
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

interface NewLink {
  readonly owner: string;
  readonly issuedTo: string;
  readonly days?: number | undefined;
}

export type ContactService = ReturnType<typeof contactService>;

export function contactService(deps: ServiceDeps) {
  const { models } = deps;
  const { contact, people, webmail } = models;
  const urlOf = (domain: string): string | null =>
    (webmail.hasServers() && webmailUrlOf(models, domain)) || null;
  function ownAddress(text: string): string {
    const address = addressOf(text);
    if (people.domainOf(address) === null)
      throw new AdminRefusal('malformed', 'contact.notInternal', { address });
    return address;
  }
  return {
    async settings(): Promise<ContactOverview> {
      const urls = [...people.domains()].flatMap(({ domain }) => {
        const url = contact.mailboxesOf(domain).length > 0 ? urlOf(domain) : null;
        return url === null ? [] : [contactUrl(url, domain)];
      });
      return { settings: contact.settings, urls };
    },
    async setSettings({ settings }: { settings: ContactSettings }, by: Actor) {
      // A mailbox whose mail domain has been removed must not prevent other changes.
      const known = new Set(contact.settings.mailboxes.map(({ address }) => address));
      const mailboxes = settings.mailboxes.map(({ address, label }) => ({
        address: known.has(address) ? address : ownAddress(address),
        label,
      }));
      await recordSetting(deps, contactSetting, { ...settings, mailboxes }, by);
    },
    /** Newest first. */
    async links(request: PageRequest): Promise<Page<UploadLinkRow>> {
      const nowMs = clockOf(deps);
      const rows = [...contact.links]
        .filter(([id, { owner, issuedTo }]) => matches(request.search, id, owner, issuedTo))
        .map(([id, link]) => ({
          ...{ id, owner: link.owner, issuedTo: link.issuedTo, state: uploadLinkState(link, nowMs) },
          ...{ createdAtMs: link.createdAt, expiresAtMs: link.expiresAt },
        }));
      return paginate(rows.reverse(), request);
    },
    async createLink(request: NewLink, by: Actor): Promise<{ id: string; url: string; expiresAtMs: number }> {
      const owner = ownAddress(request.owner);
      const issuedTo = addressOf(request.issuedTo);
      if (people.organisationOf(issuedTo) === people.organisationOf(owner))
        throw new AdminRefusal('malformed', 'contact.notExternal', { address: issuedTo });
      if (!contact.settings.uploadLinks) throw new AdminRefusal('not-allowed', 'contact.uploadLinksOff');
      const webmailUrl = urlOf(domainOf(owner));
      if (webmailUrl === null) throw new AdminRefusal('not-allowed', 'contact.needsWebmail');
      const token = uploadTokenOf(uploadSecretOf(randomBytes(32)));
      const id = uploadIdOf(token);
      const expiresAt = by.atMs + (request.days ?? contact.settings.uploadDays) * DAY_MS;
      const command = { type: 'CreateUploadLink', owner, issuedTo, expiresAt } as const;
      await perform(deps, uploadLinkDecider, uploadLinkStream(id), command, by);
      return { id, url: uploadUrl(webmailUrl, token), expiresAtMs: expiresAt };
    },
    async revokeLink({ id }: { id: string }, by: Actor) {
      if (!contact.links.has(id)) throw new AdminRefusal('unknown', 'contact.noUploadLink');
      await perform(deps, uploadLinkDecider, uploadLinkStream(id), { type: 'RevokeUploadLink' }, by);
    },
  };
}
