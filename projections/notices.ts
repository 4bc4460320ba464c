/** The words of notices that mail domains have of their own. */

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
   * Of the domain of this address; else that of all domains; undefined: everything is built in. What is written for all domains
   * speaks for the first organisation: no other has it.
   */
  templateFor(address: string, organisation: string | null): NoticeTemplate | undefined {
    const domain = address.slice(address.lastIndexOf('@') + 1);
    const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
    return this.rows.get(domain) ?? (isFirst ? this.rows.get(ALL_DOMAINS) : undefined);
  }

  /** By domain, `*` for all others. */
  templates(): Iterable<[string, NoticeTemplate]> {
    return this.rows;
  }
}
