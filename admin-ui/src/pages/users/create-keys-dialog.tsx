/** Makes a person's keys now instead of at first need, so that partners can be given them. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { RadioGroupField } from '../../components/radio-choice.tsx';
import { useForm } from '../../components/use-form.ts';

export function CreateKeysDialog({ address, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ technology: 'smime' as 'smime' | 'openpgp' });
  const { technology } = form.values;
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
      <RadioGroupField<typeof technology>
        label={t('list.what')}
        {...form.field('technology')}
        choices={{ smime: t('technology.smime'), openpgp: t('technology.openpgp') }}
      />
    </ReasonDialog>
  );
}
