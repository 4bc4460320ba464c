/** Makes a person's keys now instead of at first need, so that partners can be given them. */
import { useQueryClient } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { RadioChoice } from '../../components/radio-choice.tsx';
import { ReasonDialog } from '../../components/reason-dialog.tsx';
import { useToast } from '../../components/toast.tsx';

export function CreateKeysDialog({ address, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const client = useQueryClient();
  const toast = useToast();
  const [technology, setTechnology] = useState<'smime' | 'openpgp'>('smime');
  const create = async (reason: string): Promise<void> => {
    await api.certificates.createKeys.mutate({ address, technology, reason });
    toast(t('people.createKeys.done', { address }));
    await Promise.all(['people', 'certificates'].map((key) => client.invalidateQueries({ queryKey: [key] })));
  };
  return (
    <ReasonDialog
      opened
      title={t('people.createKeys.title', { address })}
      explanation={t('people.createKeys.text')}
      action={t('domainKeys.renew.action')}
      needed={false}
      onClose={onClose}
      onConfirm={create}
    >
      <RadioChoice<typeof technology>
        label={t('list.what')}
        value={technology}
        choices={{ smime: t('technology.smime'), openpgp: t('technology.openpgp') }}
        onChange={setTechnology}
      />
    </ReasonDialog>
  );
}
