/** Makes a person's keys now instead of at first need, so that partners can be given them. */
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { RadioChoice } from '../../components/radio-choice.tsx';

export function CreateKeysDialog({ address, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const [technology, setTechnology] = useState<'smime' | 'openpgp'>('smime');
  return (
    <ReasonDialog
      title={t('people.createKeys.title', { address })}
      explanation={t('people.createKeys.text')}
      action={t('domainKeys.renew.action')}
      needed={false}
      onClose={onClose}
      onConfirm={(reason) => api.certificates.createKeys.mutate({ address, technology, reason })}
      success={t('people.createKeys.done', { address })}
      invalidates={[['people'], ['certificates']]}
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
