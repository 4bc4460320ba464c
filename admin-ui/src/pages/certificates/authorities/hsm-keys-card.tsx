/** Chooses which private keys are generated in the HSM, and reports whether existing HSM keys are reachable. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { HsmKeys } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { actionProps, SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { HsmImportButton } from './hsm-import-dialog.tsx';
import { HsmKeyRisks } from './hsm-key-risks.tsx';
import { HsmReplaceButton } from './hsm-replace-dialog.tsx';

const KINDS = ['authorities', 'signing', 'decryption', 'dkim'] as const;
const OPENPGP_ALGORITHMS = {
  rsa3072: 'RSA 3072',
  rsa4096: 'RSA 4096',
  nistp256: 'NIST P-256',
  nistp384: 'NIST P-384',
  curve25519: 'Curve25519',
};

/** Renders nothing if no HSM is in use. */
export function HsmKeysCard() {
  const { t } = useTranslation();
  const query = useQuery(trpc.residentKeys.read.queryOptions());
  const hsm = query.data;
  if (!hsm || (!hsm.hasHsm && hsm.keys.length === 0))
    return <LoadFailure title={t('residentKeys.title')} error={query.error} />;
  return (
    <Surface title={t('residentKeys.title')}>
      <KeyKindsForm savedKinds={hsm.residence} />
      <HsmKeyRisks hsm={hsm} />
      {hsm.keys.length > 0 && <HsmReplaceButton />}
      {hsm.hasHsm && <TokenActions hasCopies={hsm.keys.some(({ sealedCopy }) => sealedCopy)} />}
    </Surface>
  );
}

function KeyKindsForm({ savedKinds }: { savedKinds: HsmKeys['residence'] }) {
  const { t } = useTranslation();
  const can = useCan();
  const [draft, setDraft] = useState<HsmKeys['residence'] | null>(null);
  const [saving, setSaving] = useState(false);
  const selectedKinds = draft ?? savedKinds;
  const { openpgp, ...otherKinds } = selectedKinds;
  const replicate = selectedKinds.replicate ?? false;
  const isChanged =
    openpgp !== savedKinds.openpgp ||
    selectedKinds.replicate !== savedKinds.replicate ||
    KINDS.some((kind) => selectedKinds[kind] !== savedKinds[kind]);

  const save = async (reason: string): Promise<void> => {
    await api.residentKeys.choose.mutate({ ...otherKinds, openpgp: openpgp ?? null, replicate, reason });
    toast(t('residentKeys.done'));
    setDraft(null);
  };
  return (
    <Stack gap="sm">
      <BodyText>{t('residentKeys.text')}</BodyText>
      {KINDS.map((kind) => (
        <Checkbox
          key={kind}
          label={t(`residentKeys.${kind}`)}
          description={t(`residentKeys.${kind}Hint`)}
          checked={selectedKinds[kind]}
          disabled={!can('residentKeys.choose')}
          onChange={({ currentTarget: { checked } }) => setDraft({ ...selectedKinds, [kind]: checked })}
        />
      ))}
      <Checkbox
        label={t('residentKeys.openpgp')}
        description={t('residentKeys.openpgpHint')}
        checked={openpgp !== undefined}
        disabled={!can('residentKeys.choose')}
        onChange={({ currentTarget: { checked } }) =>
          setDraft(checked ? { ...otherKinds, openpgp: savedKinds.openpgp ?? 'rsa3072' } : otherKinds)
        }
      />
      {openpgp && (
        <SelectField
          label={t('residentKeys.algorithm')}
          data={Object.entries(OPENPGP_ALGORITHMS).map(([value, label]) => ({ value, label }))}
          value={openpgp}
          disabled={!can('residentKeys.choose')}
          onChange={(algorithm) => setDraft({ ...otherKinds, openpgp: algorithm })}
        />
      )}
      <Checkbox
        label={t('residentKeys.replicate')}
        description={t('residentKeys.replicateHint')}
        checked={replicate}
        disabled={!can('residentKeys.choose')}
        onChange={({ currentTarget: { checked } }) =>
          setDraft({ ...selectedKinds, replicate: checked || undefined })
        }
      />
      {isChanged && (
        <Group>
          <Button onClick={() => setSaving(true)}>{t('residentKeys.save')}</Button>
          <SecondaryButton onClick={() => setDraft(null)}>{t('cancel')}</SecondaryButton>
        </Group>
      )}
      <ReasonDialog
        opened={saving}
        title={t('residentKeys.title')}
        explanation={t('residentKeys.saveText')}
        action={t('residentKeys.save')}
        onClose={() => setSaving(false)}
        onConfirm={save}
        invalidates={[trpc.residentKeys]}
      />
    </Stack>
  );
}

/** A rescan finds keys after a token has been copied or restored. */
function TokenActions({ hasCopies }: { hasCopies: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const rescan = useAction(() => api.residentKeys.find.mutate(), {
    invalidates: [trpc.residentKeys, trpc.authorities, trpc.status],
  });
  if (!can('residentKeys.find')) return null;
  const { data } = rescan;
  return (
    <Stack gap="sm" mt="sm">
      <Group>
        {can('residentKeys.importKeys') && <HsmImportButton step="import" />}
        {can('residentKeys.eraseCopies') && <HsmImportButton step="erase" isHidden={!hasCopies} />}
        <SecondaryButton {...actionProps(rescan)}>{t('residentKeys.find')}</SecondaryButton>
      </Group>
      {data && (
        <Notice tone={data.withdrawn > 0 ? 'warn' : 'calm'}>{t('residentKeys.found', { ...data })}</Notice>
      )}
      <ErrorNotice error={rescan.error} />
    </Stack>
  );
}
