/** Lets an operator accept the risk to HSM keys that are lost or on a single token, or withdraw that decision. */

import { Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { HsmKeys } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useKeySelection } from './hsm-key-selection.tsx';

type HsmKey = HsmKeys['keys'][number];

const DECISIONS = ['single', 'lost', 'withdraw'] as const;

type Decision = (typeof DECISIONS)[number];

export function AcceptButton({ keys }: { keys: readonly HsmKey[] }) {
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
