/** CAs seen in signed mail that are awaiting a trust decision. */

import { Button, Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { UndecidedAuthority } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate, RelativeTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { BodyText, Hint, LongText, RowTitle } from '../../../components/text.tsx';
import { formatValidity, shortName } from '../certificate-text.ts';
import { Fingerprint } from '../trust-button.tsx';
import { undecidedQuery } from '../trust-queries.ts';

interface PendingDecision {
  readonly row: UndecidedAuthority;
  readonly trust: 'trusted' | 'distrusted';
}

export function UndecidedCard() {
  const { t } = useTranslation();
  const [deciding, setDeciding] = useState<PendingDecision | null>(null);
  const query = useQuery(undecidedQuery);
  const decide = async (reason: string): Promise<void> => {
    if (deciding === null) return;
    const { row, trust } = deciding;
    await api.authorities.decide.mutate({ id: row.id, trust, reason });
  };
  if (!query.data?.length) return null;
  const dialogTrust = deciding?.trust ?? 'trusted';
  return (
    <Surface title={t('undecided.title')} flush>
      <Hint px="md" pb="sm">
        {t('undecided.text')}
      </Hint>
      <RowList
        name={t('undecided.title')}
        rows={query.data}
        columns={[
          { label: t('list.name'), value: (row) => row.name },
          { label: t('list.id'), value: (row) => row.id },
        ]}
        renderRow={(row) => <UndecidedItem key={row.id} row={row} onDecide={setDeciding} />}
      />
      <ReasonDialog
        opened={deciding !== null}
        {...dialogTexts(t, `undecided.${dialogTrust}`, { name: shortName(deciding?.row.name ?? '') })}
        onClose={() => setDeciding(null)}
        onConfirm={decide}
        success={t(`undecided.${dialogTrust}.done`)}
        invalidates={[['certificates']]}
      >
        {deciding && <Fingerprint id={deciding.row.id} />}
      </ReasonDialog>
    </Surface>
  );
}

function UndecidedItem({ row, onDecide }: { row: UndecidedAuthority; onDecide(one: PendingDecision): void }) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <section className="sg-row" aria-label={shortName(row.name)}>
      <RowTitle long>{row.name}</RowTitle>
      <BodyText>
        {t('undecided.used', { count: row.mails, since: formatDate(row.firstAtMs) })}{' '}
        <RelativeTime atMs={row.lastAtMs} />
      </BodyText>
      <LongText>{t('undecided.by', { addresses: row.addresses.join(', ') })}</LongText>
      <LongText>
        {row.issuer === row.name
          ? t('authorities.root')
          : t('authorities.below', { name: shortName(row.issuer) })}
        {' · '}
        {formatValidity(row.notBeforeMs, row.notAfterMs, t)}
      </LongText>
      <Fingerprint id={row.id} />
      {can('authorities.decide') && (
        <Group gap="xs" mt="xs">
          <Button size="compact-sm" onClick={() => onDecide({ row, trust: 'trusted' })}>
            {t('undecided.trusted.action')}
          </Button>
          <RowButton onClick={() => onDecide({ row, trust: 'distrusted' })}>
            {t('undecided.distrusted.action')}
          </RowButton>
        </Group>
      )}
    </section>
  );
}
