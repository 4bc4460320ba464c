/** The mail domains' custom notice texts. */

import { getDomain } from '#domain/formats/address/address.ts';
import {
  ALL_DOMAINS,
  type NoticeTemplate,
  noticeTemplateDecider,
} from '#domain/partners/notices/notice-template.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { CategoryProjection } from './folds.ts';

export class NoticesProjection extends CategoryProjection<NoticeTemplate | null> {
  constructor() {
    super('notice-template', noticeTemplateDecider);
  }

  /**
   * The template of this address's domain, else the default for all domains, else undefined for the built-in texts. The
   * default belongs to the first organisation, so no other uses it.
   */
  findTemplate(address: string, organisation: string | null): NoticeTemplate | undefined {
    const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
    return this.rows.get(getDomain(address)) ?? (isFirst ? this.rows.get(ALL_DOMAINS) : undefined);
  }

  /** Keyed by domain, with `*` for the default. */
  templates(): Iterable<[string, NoticeTemplate]> {
    return this.rows;
  }
}
