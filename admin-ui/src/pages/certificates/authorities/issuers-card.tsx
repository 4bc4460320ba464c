/** External CAs that issue user certificates automatically. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { IssuerOutcome, IssuerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { TextField } from '../../../components/fields.tsx';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate, formatDateTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText, Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { SigningRequest } from '../signing-request.tsx';
import { IssuerDialog } from './issuer-dialog.tsx';
import { OutstandingRevocations } from './outstanding-revocations.tsx';

export function IssuersCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [edited, setEdited] = useState<IssuerRow | 'new' | null>(null);
  const [removed, setRemoved] = useState<IssuerRow | null>(null);
  const [testAddress, setTestAddress] = useState<string | null>(null);
  const [outcome, setOutcome] = useState<IssuerOutcome | null>(null);
  const query = useQuery({ queryKey: ['issuers'], queryFn: () => api.issuers.list.query() });
  const canEdit = can('issuers.set');
  return (
    <Surface title={t('issuers.title')}>
      <BodyText mb="md">{t('issuers.text')}</BodyText>
      <Stack gap="md">
        <RowList
          name={t('issuers.title')}
          rows={query.data ?? []}
          columns={[
            { label: t('list.domain'), value: (row) => row.domain },
            { label: t('list.address'), value: (row) => row.url },
            {
              label: t('list.details'),
              value: ({ issued, waiting }) => t('issuers.counts', { issued, waiting }),
            },
          ]}
          renderRow={(row) => (
            <IssuerItem key={`${row.domain}/${row.group}`} row={row}>
              {canEdit && (
                <>
                  <RowButton onClick={() => setEdited(row)}>{t('issuers.change')}</RowButton>
                  <RowButton onClick={() => setRemoved(row)}>{t('issuers.remove.action')}</RowButton>
                </>
              )}
            </IssuerItem>
          )}
        />
        <OutstandingRevocations />
        {outcome && <Outcome outcome={outcome} />}
        {canEdit && (
          <Group>
            <SigningRequest />
            <SecondaryButton onClick={() => setEdited('new')}>{t('issuers.connect')}</SecondaryButton>
            {(query.data?.length ?? 0) > 0 && (
              <SecondaryButton onClick={() => setTestAddress('')}>{t('issuers.try.action')}</SecondaryButton>
            )}
          </Group>
        )}
      </Stack>
      {edited && <IssuerDialog row={edited === 'new' ? null : edited} onClose={() => setEdited(null)} />}
      <ReasonDialog
        needsReason={false}
        opened={testAddress !== null}
        {...dialogTexts(t, 'issuers.try')}
        blocked={testAddress?.trim() === ''}
        onClose={() => setTestAddress(null)}
        onConfirm={async (reason) => {
          setOutcome(await api.issuers.request.mutate({ address: testAddress?.trim() ?? '', reason }));
        }}
        invalidates={[['issuers']]}
      >
        <TextField
          type="email"
          label={t('issuers.try.address')}
          value={testAddress ?? ''}
          onChange={setTestAddress}
          required
        />
      </ReasonDialog>
      <ReasonDialog
        opened={removed !== null}
        {...dialogTexts(t, 'issuers.remove')}
        onClose={() => setRemoved(null)}
        onConfirm={(reason) =>
          api.issuers.remove.mutate({ domain: removed?.domain ?? '', group: removed?.group, reason })
        }
        invalidates={[['issuers']]}
      />
    </Surface>
  );
}

function IssuerItem({ row, children }: { readonly row: IssuerRow; readonly children: ReactNode }) {
  const { t } = useTranslation();
  const { domain, url, issued, waiting, problems, identityUntilMs } = row;
  return (
    <div>
      <RowTitle>
        {domain === '*' ? t('profiles.all') : domain}
        {row.group && ` · ${row.group}`}
      </RowTitle>
      <LongText>{url}</LongText>
      {row.product && <LongText>{`${t('issuers.field.product')}: ${row.product}`}</LongText>}
      <Caption>
        {t(`issuers.orderFor.${row.orderFor ?? 'senders'}`)} · {t('issuers.field.whilePending')}:{' '}
        {t(`issuers.whilePending.${row.whilePending ?? 'internal-ca'}`)}
        {row.autoRevoke && ` · ${t('issuers.field.autoRevoke')}`}
      </Caption>
      <Caption>{t('issuers.counts', { issued, waiting })}</Caption>
      <Caption>
        {t(row.ordersPerMonth ? 'issuers.ordersOf' : 'issuers.orders', {
          number: row.ordersThisMonth,
          limit: row.ordersPerMonth,
        })}
      </Caption>
      {identityUntilMs !== null && (
        <Caption>{t('issuers.identityUntil', { day: formatDate(identityUntilMs) })}</Caption>
      )}
      {problems.map(({ address, why }) => (
        <LongText key={address}>{t('issuers.problem', { address, why })}</LongText>
      ))}
      {row.moreProblems && <BodyText>{t('directory.more', { count: row.moreProblems })}</BodyText>}
      <Group gap="xs" mt="xs">
        {children}
      </Group>
    </div>
  );
}

function Outcome({ outcome }: { readonly outcome: IssuerOutcome }) {
  const { t } = useTranslation();
  if (outcome.kind === 'issued') {
    const day = formatDate(outcome.notAfterMs);
    return <Notice tone="good">{t('issuers.outcome.issued', { day })}</Notice>;
  }
  if (outcome.why !== '') {
    return <Notice tone="bad">{t(`issuers.outcome.${outcome.kind}`, { why: outcome.why })}</Notice>;
  }
  const at = outcome.kind === 'waits' ? formatDateTime(outcome.askAtMs) : '';
  return <Notice tone="calm">{t('issuers.outcome.later', { at })}</Notice>;
}
