/** Key conflicts. Each newly received key is shown next to the one in use, so that the operator can decide between them. */
import { Button, Group, SimpleGrid, Stack, Text } from '@mantine/core';
import { IconCircleCheck } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { CertificateRow, Conflict } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { ButtonLink, certificateLink, TextLink } from '../../../components/links.tsx';
import { PagedList } from '../../../components/lists.tsx';
import { BodyText, Caption, ItemTitle, LongText } from '../../../components/text.tsx';
import { formatFingerprint, formatValidity, shortName } from '../certificate-text.ts';
import { type Decision, DecisionDialog } from '../decision-dialog.tsx';
import { PendingCasNotice } from '../trust-notices.tsx';

interface PendingDecision {
  readonly conflict: Conflict;
  readonly decision: Decision;
}

export function ConflictsPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [deciding, setDeciding] = useState<PendingDecision | null>(null);
  return (
    <>
      <PageHeader
        title={t('conflicts.title')}
        lead={t('conflicts.lead')}
        actions={
          can('certificates.firstUse') && (
            <ButtonLink variant="default" to="/certificates/first-use">
              {t('firstUse.title')}
            </ButtonLink>
          )
        }
      />
      <Stack gap="md">
        <PendingCasNotice />
        <PagedList
          title={t('conflicts.list')}
          placeholder={t('conflicts.placeholder')}
          queryKey={['certificates', 'conflicts']}
          fetchPage={(request) => api.certificates.conflicts.query(request)}
          columns={[
            { label: t('list.address'), value: (row) => row.address, order: 'address' },
            { label: t('conflicts.inUse'), value: (row) => row.inUse?.fingerprint ?? null },
            { label: t('conflicts.came'), value: (row) => row.came.fingerprint },
          ]}
          renderRow={(conflict: Conflict) => (
            <ConflictItem key={conflict.came.id} conflict={conflict} onDecide={setDeciding} />
          )}
          empty={<EmptyList icon={IconCircleCheck} topic="conflicts.none" />}
        />
      </Stack>
      {deciding && (
        <DecisionDialog
          certificate={deciding.conflict.came}
          decision={deciding.decision}
          onClose={() => setDeciding(null)}
        />
      )}
    </>
  );
}

function ConflictItem({ conflict, onDecide }: { conflict: Conflict; onDecide(one: PendingDecision): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { address, came: received, inUse } = conflict;
  return (
    <section className="sg-row" aria-label={address}>
      <ItemTitle>{address}</ItemTitle>
      <SimpleGrid cols={{ base: 1, sm: 2 }} my="sm">
        <ComparedKey title={t('conflicts.inUse')} row={inUse} />
        <ComparedKey title={t('conflicts.came')} row={received} />
      </SimpleGrid>
      {can('certificates.setTrust') && (
        <Group gap="xs">
          <Button size="compact-sm" onClick={() => onDecide({ conflict, decision: 'trusted' })}>
            {t('conflicts.use')}
          </Button>
          <RowButton onClick={() => onDecide({ conflict, decision: 'distrusted' })}>
            {t('conflicts.refuse')}
          </RowButton>
        </Group>
      )}
    </section>
  );
}

/** One side of the comparison: the key's distinguishing details, and its fingerprint for verification by telephone. */
function ComparedKey({ title, row }: { title: string; row: CertificateRow | null }) {
  const { t } = useTranslation();
  return (
    <div>
      <Caption>{title}</Caption>
      {row === null ? (
        <BodyText>{t('conflicts.nothing')}</BodyText>
      ) : (
        <>
          <TextLink size="sm" className="sg-long" {...certificateLink(row.id)}>
            {shortName(row.name)}
          </TextLink>
          <LongText>
            {[t(`technology.${row.technology}`), row.algorithm, shortName(row.issuer)]
              .filter((text) => text !== '')
              .join(' · ')}
          </LongText>
          <BodyText>{formatValidity(row.notBeforeMs, row.notAfterMs, t)}</BodyText>
          <BodyText>
            {t('certificate.origin')}: {t(`origin.${row.isAutocrypt ? 'autocrypt' : row.origin}`)}
          </BodyText>
          <Text size="xs" className="sg-long">
            <code>{formatFingerprint(row.fingerprint)}</code>
          </Text>
        </>
      )}
    </div>
  );
}
