/** The details of an SMTP rejection. The message was never accepted, so it has no trace. */

import { DataList } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { RejectionRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Time } from '#ui/components/format.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { DataListEntry } from '#ui/components/text.tsx';
import { senderLabel, toTrackedRejection } from './tracked-message.ts';
import { UnreachableNotice } from './unreachable-notice.tsx';

export const isRejectionId = (id: string): boolean => /^rejected\.[0-9a-f]{12}\.[0-9a-f]{12}$/.test(id);

export function RejectionDetails({ id }: { id: string }) {
  const { t } = useTranslation();
  const query = useQuery(trpc.mails.list.queryOptions({ search: id, rejected: 'only' }));
  return (
    <QueryResult query={query}>
      {({ rejections, silent: unreachable }) =>
        rejections?.[0] ? (
          <RejectionProperties rejection={rejections[0]} />
        ) : (
          <>
            <UnreachableNotice unreachable={unreachable} />
            <Notice tone="calm" title={t('mail.unknown.title')}>
              {t('mail.unknown.text')}
            </Notice>
          </>
        )
      }
    </QueryResult>
  );
}

function RejectionProperties({ rejection }: { rejection: RejectionRow }) {
  const { t } = useTranslation();
  const can = useCan();
  const { status, gateway } = toTrackedRejection(rejection, t);
  const { atMs, recipients, reply, peer, helo, listener, rule } = rejection;
  const properties = [
    [t('list.sender'), senderLabel(rejection, t)],
    [t('list.recipient'), recipients.join(', ')],
    [t('list.answer'), reply],
    [t('tracking.client'), helo ? `${helo} [${peer}]` : peer],
    [t('mail.listener'), listener],
    [t('mail.gateway'), gateway],
  ] as const;
  return (
    <>
      <Notice tone="warn" title={t(`tracking.explain.${status}.title`)}>
        {t(`tracking.explain.${status}.text`)}
      </Notice>
      <DataList>
        <DataListEntry label={t('list.time')}>
          <Time atMs={atMs} />
        </DataListEntry>
        {properties.map(
          ([label, value]) =>
            value && (
              <DataListEntry key={label} label={label}>
                {value}
              </DataListEntry>
            ),
        )}
        {rule !== null && (
          <DataListEntry label={t('tracking.connectionRule')}>
            {can('door.state') ? (
              <TextLink inherit to="/mail-flow/connection-rules">
                {rule}
              </TextLink>
            ) : (
              rule
            )}
          </DataListEntry>
        )}
      </DataList>
    </>
  );
}
