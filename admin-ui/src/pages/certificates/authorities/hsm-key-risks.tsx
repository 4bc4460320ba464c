/** Lists the HSM keys with the gateways that have them, and lets an operator accept those that are at risk. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { HsmKeys } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint, type Tone } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { AlertList } from '../../system/alerts/alert-text.tsx';
import { useKeySelection } from './hsm-key-selection.tsx';

type HsmKey = HsmKeys['keys'][number];

const DECISIONS = ['single', 'lost', 'withdraw'] as const;
type Decision = (typeof DECISIONS)[number];

/** The order of these keys is also the sort order of the table. */
const TONES: Readonly<Record<HsmKey['availability'], Tone>> = {
  lost: 'bad',
  single: 'warn',
  pending: 'calm',
  'loss-accepted': 'calm',
  accepted: 'calm',
  available: 'good',
  unused: 'none',
};

const rank = ({ availability }: HsmKey): number => Object.keys(TONES).indexOf(availability);

export function HsmKeyRisks({ hsm: { keys, accepted } }: { hsm: HsmKeys }) {
  const { t } = useTranslation();
  const alerts = useQuery(trpc.status.overview.queryOptions()).data?.alarms ?? [];
  const copies = keys.filter(({ sealedCopy }) => sealedCopy).length;
  const unwrappable = keys.filter(({ wrappable }) => !wrappable).length;
  // The server raises no alert for these keys if there is only one gateway, or if the gateways share a token.
  const onOneToken = keys.filter(
    ({ availability, tokens, usage }) =>
      availability === 'available' && tokens === 1 && /encrypt|both/.test(usage),
  );
  const kinds = accepted.kinds.map((kind) => t(`residentKeys.${kind}`)).join(', ');
  return (
    <Stack gap="sm" mt="sm">
      <Hint>{t('residentKeys.there', { count: keys.length })}</Hint>
      {copies > 0 && <Hint>{t('residentKeys.copies', { number: copies })}</Hint>}
      {unwrappable > 0 && <Hint>{t('residentKeys.unwrappable', { number: unwrappable })}</Hint>}
      {kinds !== '' && <Hint>{t('residentKeys.acceptedKinds', { kinds })}</Hint>}
      {onOneToken.length > 0 && (
        <Notice tone="calm">{t('residentKeys.alone', { count: onOneToken.length })}</Notice>
      )}
      <AlertList
        alerts={alerts.filter(({ code }) => code.startsWith('hsm-key-'))}
        currentPage="/certificates/authorities"
      />
      {keys.length > 0 && (
        <DataTable
          bare
          name={t('residentKeys.list')}
          rows={keys.toSorted((a, b) => rank(a) - rank(b))}
          columns={keyColumns(t)}
          rowKey={({ keyId }) => keyId}
        />
      )}
      <AcceptButton keys={keys} />
    </Stack>
  );
}

const keyColumns = (t: TFunction): Column<HsmKey>[] => [
  { label: t('residentKeys.column.owner'), value: (row) => row.owner },
  badgeColumn(
    t('list.state'),
    (row) => t(`residentKeys.availability.${row.availability}`),
    (row) => TONES[row.availability],
  ),
  { label: t('residentKeys.column.kind'), value: (row) => t(`residentKeys.${row.kind}`), filter: true },
  { label: t('residentKeys.column.gateways'), value: (row) => row.gateways.join(', '), filter: true },
  {
    label: t('residentKeys.column.wrappable'),
    value: (row) => t(row.wrappable ? 'residentKeys.yes' : 'residentKeys.no'),
    filter: true,
  },
  { label: t('residentKeys.column.id'), value: (row) => row.keyId },
];

function AcceptButton({ keys }: { keys: readonly HsmKey[] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [opened, setOpened] = useState(false);
  if (!can('residentKeys.accept')) return null;
  return (
    <Group>
      <SecondaryButton onClick={() => setOpened(true)}>{t('residentKeys.accept.title')}</SecondaryButton>
      {opened && <AcceptDialog keys={keys} onClose={() => setOpened(false)} />}
    </Group>
  );
}

/** Proposes the gravest risk first. Accepting a kind of key also covers future keys, so only a kind that is at risk is proposed. */
function proposeAcceptance(keys: readonly HsmKey[]): { selector: string; decision: Decision } {
  if (keys.some(({ availability }) => availability === 'lost')) return { selector: 'all', decision: 'lost' };
  const single = keys.find(({ availability }) => availability === 'single' || availability === 'pending');
  if (!single) return { selector: '', decision: 'single' };
  // Accepting a kind does not cover its wrappable keys, so such a key is proposed by its id.
  return { selector: single.wrappable ? single.keyId : single.kind, decision: 'single' };
}

function AcceptDialog({ keys, onClose }: { keys: readonly HsmKey[]; onClose(): void }) {
  const { t } = useTranslation();
  const proposal = proposeAcceptance(keys);
  const { selector, fields } = useKeySelection(proposal.selector);
  const [decision, setDecision] = useState<Decision>(proposal.decision);
  const [warning, setWarning] = useState('');
  const save = async (reason: string): Promise<void> => {
    setWarning('');
    const { covered, atRisk } = await api.residentKeys.accept.mutate({
      select: [selector],
      decision,
      reason,
    });
    if (decision === 'withdraw') toast(t('residentKeys.accept.done', { number: atRisk }));
    else if (covered > 0) toast(t('residentKeys.accept.covered', { covered, number: atRisk }));
    else return setWarning(t('residentKeys.accept.noneCovered', { number: atRisk }));
    onClose();
  };
  return (
    <ReasonDialog
      {...dialogTexts(t, 'residentKeys.accept')}
      staysOpen
      blocked={selector === ''}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.residentKeys, trpc.authorities, trpc.status]}
    >
      {fields}
      <SelectField<Decision>
        label={t('residentKeys.accept.decision')}
        data={DECISIONS.map((value) => ({ value, label: t(`residentKeys.accept.${value}`) }))}
        value={decision}
        onChange={setDecision}
      />
      {warning !== '' && <Notice tone="warn">{warning}</Notice>}
    </ReasonDialog>
  );
}
