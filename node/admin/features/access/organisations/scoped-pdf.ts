/**
 * PDF passwords and templates as seen and changed by one organisation's operators. A pair is one sender and one
 * recipient, who share a PDF password.
 */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import { isAnySender } from '#domain/partners/pdf/pdf-pair.ts';
import { DEFAULT_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { PairAddresses, PdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { paginate, unpaged } from '#node/admin/server/api/list-rows.ts';
import { notFound, type Scope } from './scope.ts';

type ScopedPdf = Pick<
  PdfService,
  'pairs' | 'pair' | 'show' | 'reset' | 'resendNotice' | 'templates' | 'setTemplate' | 'removeTemplate'
>;

/** A password shared by all senders belongs to no organisation, so only gateway-wide operators see it. */
export function scopedPdf(pdf: PdfService, scope: Scope): ScopedPdf {
  const isInScope = ({ sender }: PairAddresses): boolean =>
    !isAnySender(sender) && scope.hasRawAddress(sender);
  const requireInScope = (pair: PairAddresses): void => {
    if (!isInScope(pair)) throw notFound('pdf.noPairPassword');
  };
  const requireDomainInScope = (name: string): void => {
    if (name === DEFAULT_TEMPLATE || !scope.hasRawDomain(name)) throw notFound('domains.notFound');
  };
  const findTemplate = async (name: string) =>
    (await pdf.templates()).find(({ domain }) => domain === canonicalDomain(name))?.template;
  return {
    async pairs(request) {
      const { rows } = await pdf.pairs(unpaged(request));
      const visible = rows.filter(({ sender }) => scope.has(sender));
      return paginate(visible, request);
    },
    pair: async (pair) => (isInScope(pair) ? pdf.pair(pair) : null),
    async show(request, actor) {
      requireInScope(request);
      return pdf.show(request, actor);
    },
    async reset(pair, actor) {
      requireInScope(pair);
      await pdf.reset(pair, actor);
    },
    async resendNotice(pair, actor) {
      requireInScope(pair);
      await pdf.resendNotice(pair, actor);
    },
    templates: async () => (await pdf.templates()).filter((row) => scope.ownsDomain(row.domain)),
    async setTemplate(request, actor) {
      requireDomainInScope(request.domain);
      // Links carry secrets for accounts that organisations may share, so they must not lead to an arbitrary host.
      const saved = await findTemplate(request.domain);
      const urls = { webmailUrl: saved?.webmailUrl ?? null, portalUrl: saved?.portalUrl ?? null };
      const template = { ...urls, ...request.template };
      if (template.webmailUrl !== urls.webmailUrl || template.portalUrl !== urls.portalUrl)
        throw new AdminRefusal('not-allowed', 'organisations.urlsNeedGatewayOperator');
      await pdf.setTemplate({ ...request, template }, actor);
    },
    async removeTemplate(request, actor) {
      requireDomainInScope(request.domain);
      const saved = await findTemplate(request.domain);
      if (saved?.webmailUrl || saved?.portalUrl)
        throw new AdminRefusal('not-allowed', 'organisations.urlsNeedGatewayOperator');
      await pdf.removeTemplate(request, actor);
    },
  };
}
