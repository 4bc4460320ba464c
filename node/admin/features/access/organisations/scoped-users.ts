/**
 * Users, mail domains and PDF passwords as seen and changed by one organisation's operators. A pair is one sender and
 * one recipient, who share a PDF password.
 */

import { canonicalDomain } from '#domain/formats/address/address.ts';
import { isAnySender } from '#domain/partners/pdf/pdf-pair.ts';
import { DEFAULT_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { PairAddresses, PdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import type { DirectoryService } from '#node/admin/features/users/directory/directory-service.ts';
import type { DelegatesService } from '#node/admin/features/users/users/delegates-service.ts';
import type { UsersService } from '#node/admin/features/users/users/users-service.ts';
import { AdminRefusal, type PageRequest } from '#node/admin/server/api/admin-request.ts';
import { paginate } from '#node/admin/server/api/list-rows.ts';
import { notFound, type Scope } from './scope.ts';

export function scopedDelegates(delegates: DelegatesService, scope: Scope): DelegatesService {
  const requireInScope = (...addresses: string[]): void => {
    if (!addresses.every(scope.hasRawAddress)) throw notFound('users.notFound');
  };
  return {
    list: async () => (await delegates.list()).filter(({ address }) => scope.has(address)),
    async describe(request, actor) {
      requireInScope(request.address, request.deputy);
      return delegates.describe(request, actor);
    },
    async appoint(request, actor) {
      requireInScope(request.address, request.deputy);
      await delegates.appoint(request, actor);
    },
    async dismiss(request, actor) {
      requireInScope(request.address);
      await delegates.dismiss(request, actor);
    },
  };
}

/** Requests all rows, so that they can be filtered before pagination. */
export const unpaged = <R extends PageRequest>(request: R): R => ({
  ...request,
  page: 0,
  pageRows: Number.MAX_SAFE_INTEGER,
});

type ScopedUsers = Pick<
  UsersService,
  | 'list'
  | 'search'
  | 'get'
  | 'locate'
  | 'enroll'
  | 'withdraw'
  | 'domains'
  | 'setDomainLanguage'
  | 'setRecipientCheck'
  | 'setPublished'
>;

export function scopedUsers(users: UsersService, scope: Scope): ScopedUsers {
  const requireDomainInScope = (name: string): void => {
    if (!scope.hasRawDomain(name)) throw notFound('domains.notFound');
  };
  const requireEnrollable = (address: string): void => {
    if (!scope.hasRawAddress(address))
      throw new AdminRefusal('not-allowed', 'organisations.addressOutside', { address });
  };
  return {
    async list(request) {
      const { rows } = await users.list(unpaged(request));
      const visible = rows.filter(({ address }) => scope.has(address));
      return paginate(visible, request);
    },
    search: (request) => users.search({ ...request, isInScope: (address) => scope.has(address) }),
    async get(request) {
      if (!scope.hasRawAddress(request.address)) throw notFound('users.notFound');
      return users.get(request);
    },
    async locate(request) {
      const location = await users.locate(request);
      return location && { ...location, isOurs: scope.ownsDomain(location.domain) };
    },
    async enroll(request, actor) {
      requireEnrollable(request.address);
      await users.enroll(request, actor);
    },
    async withdraw(request, actor) {
      if (!scope.hasRawAddress(request.address)) throw notFound('users.notFound');
      await users.withdraw(request, actor);
    },
    domains: async () => (await users.domains()).filter((row) => scope.ownsDomain(row.domain)),
    async setDomainLanguage(request, actor) {
      requireDomainInScope(request.domain);
      await users.setDomainLanguage(request, actor);
    },
    async setRecipientCheck(request, actor) {
      requireDomainInScope(request.domain);
      await users.setRecipientCheck(request, actor);
    },
    async setPublished(request, actor) {
      requireDomainInScope(request.domain);
      await users.setPublished(request, actor);
    },
  };
}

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

/** Only users can be imported. Lists for rules (`forRules`) are managed for the whole gateway. */
export function scopedImport(
  directory: DirectoryService,
  scope: Scope,
): Pick<DirectoryService, 'preview' | 'import'> {
  function scoped<R extends { readonly forRules?: boolean }>(request: R) {
    if (request.forRules !== false)
      throw new AdminRefusal('not-allowed', 'organisations.importNeedsGatewayOperator');
    return { ...request, isInScope: scope.has };
  }
  return {
    preview: async (request) => directory.preview(scoped(request)),
    import: async (request, actor) => directory.import(scoped(request), actor),
  };
}
