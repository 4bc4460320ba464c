/**
 * Reads and changes the PDF policy and templates. The messenger is an external service, such as an SMS gateway, that
 * delivers passwords.
 */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import { type PdfPolicy, pdfPolicySetting } from '#domain/partners/pdf/pdf-policy.ts';
import {
  DEFAULT_TEMPLATE,
  type TemplateRecord,
  templateDecider,
  templateStream,
} from '#domain/partners/pdf/template-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { OfflineViewDeps } from '#node/admin/server/api/offline-view.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { PreviewRequest, TemplatePreview } from '#node/formats/pdf/preview/template-preview.ts';

export function createSettingsOperations(deps: OfflineViewDeps) {
  const { pdf } = deps.models;
  return {
    /** Includes the public key that verifies orders to the messenger (raw Ed25519, base64url). */
    async policy(): Promise<{ readonly policy: PdfPolicy; readonly messengerKey: string }> {
      if (deps.pastView) return { policy: pdf.policy, messengerKey: '' }; // The key is in the vault, not in the event log.
      const { publicKey } = await deps.keys
        .signMessengerRequest({ data: new Uint8Array(0) })
        .catch(throwRefusal);
      return { policy: pdf.policy, messengerKey: Buffer.from(publicKey).toString('base64url') };
    },
    /** A client that does not know `singleSignIn` leaves it unchanged. */
    async setPolicy(input: { policy: PdfPolicy }, actor: Actor) {
      const policy = { singleSignIn: pdf.policy.singleSignIn, ...input.policy };
      const hasWebmail = deps.models.webmail.policy.url !== null;
      const command = { value: policy, hasWebmail };
      await perform(deps, pdfPolicySetting, pdfPolicySetting.stream, command, actor);
    },
    /** By mail domain; `*` is the default. */
    templates: async (): Promise<readonly { readonly domain: string; readonly template: TemplateRecord }[]> =>
      [...pdf.templates()].map(([domain, template]) => ({ domain, template })),
    /** A client that does not know the contact details and URLs leaves them unchanged. */
    async setTemplate(input: { domain: string; template: TemplateRecord }, actor: Actor) {
      const domain = parseTemplateDomain(deps, input.domain);
      const { contact, webmailUrl, portalUrl } = new Map(pdf.templates()).get(domain) ?? {};
      const template = { contact, webmailUrl, portalUrl, ...input.template };
      if (domain === DEFAULT_TEMPLATE && (template.webmailUrl || template.portalUrl))
        throw new AdminRefusal('malformed', 'pdf.urlsInPolicies');
      const command = { type: 'SetPdfTemplate', domain, template } as const;
      await perform(deps, templateDecider, templateStream(domain), command, actor);
    },
    /** Renders a template, which need not be saved. */
    async preview(request: PreviewRequest): Promise<TemplatePreview> {
      // Load fonts and layout on demand, not at every start of `web`.
      const { renderTemplatePreview } = await import('#node/formats/pdf/preview/template-preview.ts');
      return renderTemplatePreview(request, deps.nowMs());
    },
    async removeTemplate({ domain }: { domain: string }, actor: Actor) {
      await perform(deps, templateDecider, templateStream(domain), { type: 'RemovePdfTemplate' }, actor);
    },
  };
}

function parseTemplateDomain({ models }: ServiceDeps, text: string): string {
  if (text === DEFAULT_TEMPLATE) return text;
  const domain = canonicalDomain(text);
  if (domain !== null && models.users.findDomain(`x@${domain}`)) return domain;
  throw new AdminRefusal('unknown', 'domains.unknown', { domain: text });
}
