/** The dialogs that add an authenticator app or a passkey as a second factor. */

import { Button, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { createPasskey } from './passkeys.ts';
import { useSession } from './use-session.ts';

const QR_PX = 200;

export interface AddFactorResult {
  readonly recoveryCodes: readonly string[];
}

interface AddFactorCallbacks {
  onAdded(added: AddFactorResult): unknown;
  onClose(): void;
}

interface AddFactorDialogProps extends AddFactorCallbacks {
  readonly title: string;
  readonly label: string;
  readonly maxLength: number;
  readonly children: ReactNode;
  add(value: string): Promise<AddFactorResult>;
}

function AddFactorDialog({ title, label, maxLength, children, add, onAdded, onClose }: AddFactorDialogProps) {
  const { t } = useTranslation();
  const form = useForm({ value: '' });
  const addFactor = useMutation({ mutationFn: () => add(form.values.value), onSuccess: onAdded });
  return (
    <Dialog opened title={title} onClose={onClose}>
      <StackForm onSubmit={form.onSubmit(() => addFactor.mutate())}>
        {children}
        <TextInput
          label={label}
          {...form.field('value')}
          autoComplete="off"
          maxLength={maxLength}
          required
          data-autofocus
        />
        <ErrorNotice error={addFactor.error} />
        <Button type="submit" loading={addFactor.isPending}>
          {t('factors.setUp')}
        </Button>
      </StackForm>
    </Dialog>
  );
}

type AppEnrolment = Awaited<ReturnType<typeof api.session.beginApp.mutate>>;

/** Sets up an authenticator app. */
export function AppDialog({ enrolment, ...props }: AddFactorCallbacks & { enrolment: AppEnrolment }) {
  const { t } = useTranslation();
  const add = (code: string) => api.session.addApp.mutate({ ticket: enrolment.ticket, code });
  return (
    <AddFactorDialog
      title={t('factors.addApp')}
      label={t('factors.firstCode')}
      {...INPUTS.session.addApp.code}
      add={add}
      {...props}
    >
      <BodyText>{t('factors.scan')}</BodyText>
      <img src={enrolment.picture} alt={t('factors.picture')} width={QR_PX} height={QR_PX} />
      <RevealedSecret secret={enrolment.secret} />
    </AddFactorDialog>
  );
}

export function PasskeyDialog({
  existingIds,
  ...props
}: AddFactorCallbacks & { existingIds: readonly string[] }) {
  const { t } = useTranslation();
  const operator = useSession().name;
  const add = async (name: string) =>
    api.session.addPasskey.mutate({
      ...(await createPasskey(operator, existingIds)),
      name,
      page: location.origin,
    });
  return (
    <AddFactorDialog
      title={t('factors.addPasskey')}
      label={t('factors.passkeyName')}
      {...INPUTS.session.addPasskey.name}
      add={add}
      {...props}
    >
      <BodyText>{t('factors.passkeyText', { page: location.origin })}</BodyText>
    </AddFactorDialog>
  );
}
