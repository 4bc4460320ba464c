/** Opens the page of an address or domain that is not in a list. */
import { TextInput } from '@mantine/core';
import { useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { addressLink, domainLink } from '#ui/components/address-link.tsx';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { useForm } from '#ui/components/use-form.ts';

export function LookUpButton({ kind }: { kind: 'address' | 'domain' }) {
  const { t } = useTranslation();
  const navigate = useNavigate();
  const [opened, setOpened] = useState(false);
  const form = useForm({ name: '' });
  const name = form.values.name.trim();
  return (
    <>
      <SecondaryButton onClick={() => setOpened(true)}>{t(`person.lookUp.${kind}`)}</SecondaryButton>
      <FormDialog
        opened={opened}
        title={t(`person.lookUp.${kind}`)}
        action={t('person.look')}
        form={form}
        blocked={name === ''}
        onClose={() => setOpened(false)}
        onSubmit={() => (kind === 'address' ? navigate(addressLink(name)) : navigate(domainLink(name)))}
      >
        <TextInput
          label={t(`list.${kind}`)}
          {...form.field('name')}
          {...INPUTS.people.locate.name}
          required
          data-autofocus
        />
      </FormDialog>
    </>
  );
}
