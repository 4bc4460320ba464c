/** A wizard for connecting a directory. The settings can be tested along the way, and nothing is saved before the last step. */

import { Button, Group } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DirectorySettings } from '#ui/api/types.ts';
import { ActionButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import {
  BindStep,
  CertificatesStep,
  LookupStep,
  SeatsStep,
  SourceStep,
  SyncStep,
  UsersStep,
} from './directory-steps.tsx';
import { isComplete } from './new-directory.ts';
import { TestResult } from './test-result.tsx';

interface DirectoryDialogProps {
  readonly settings: DirectorySettings;
  readonly isNew: boolean;
  onClose(): void;
  /** Called once the settings are saved. */
  onDone(name: string): void;
}

const LDAP_STEPS = ['server', 'user', 'people', 'seats', 'lookup', 'certificates', 'reading'] as const;
const CLOUD_STEPS = ['server', 'people', 'seats', 'reading'] as const;
const STEP_COMPONENTS = {
  server: SourceStep,
  user: BindStep,
  people: UsersStep,
  seats: SeatsStep,
  lookup: LookupStep,
  certificates: CertificatesStep,
  reading: SyncStep,
};
const TESTABLE_STEPS: readonly string[] = ['server', 'user', 'people'];

export function DirectoryDialog({ settings, isNew, onClose, onDone }: DirectoryDialogProps) {
  const { t } = useTranslation();
  // A test result only applies to the settings that were tested.
  const form: Form<DirectorySettings> = useForm(settings, () => test.reset());
  const draft = form.values;
  const [stepIndex, setStepIndex] = useState(0);
  const test = useAction(() => api.directories.test.mutate({ settings: draft }));
  const title = isNew ? t('directories.connect') : t('directories.changeOf', { name: settings.name });
  const isReady = isComplete(draft, isNew);
  const steps = draft.cloud ? CLOUD_STEPS : LDAP_STEPS;
  const step = steps[stepIndex];
  // Saving counts as one more step.
  const progress = t('directories.step', { at: stepIndex + 1, of: steps.length + 1 });
  if (step === undefined)
    return (
      <ReasonDialog
        needsReason={false}
        title={title}
        explanation={t('directories.saveText')}
        action={t('directories.save')}
        onClose={onClose}
        onConfirm={(reason) => api.directories.set.mutate({ settings: draft, reason })}
        invalidates={[trpc.directories]}
        onDone={() => onDone(draft.name.trim())}
      >
        <Group justify="space-between">
          <RowTitle>{progress}</RowTitle>
          <SecondaryButton onClick={() => setStepIndex(stepIndex - 1)}>
            {t('directories.back')}
          </SecondaryButton>
        </Group>
      </ReasonDialog>
    );
  const Step = STEP_COMPONENTS[step];
  const next = form.onSubmit(() => {
    if (isReady) setStepIndex(stepIndex + 1);
  });
  return (
    <Dialog opened onClose={onClose} title={title}>
      <StackForm onSubmit={next}>
        <RowTitle aria-live="polite">
          {progress}: {t(`directories.steps.${step}`)}
        </RowTitle>
        <Step key={step} form={form} isNew={isNew} />
        {TESTABLE_STEPS.includes(step) && (
          <>
            <ActionButton action={test} disabled={!isReady}>
              {t('directories.test')}
            </ActionButton>
            {test.data && <TestResult test={test.data} settings={draft} />}
          </>
        )}
        <Group justify="space-between">
          <SecondaryButton onClick={() => (stepIndex === 0 ? onClose() : setStepIndex(stepIndex - 1))}>
            {t(stepIndex === 0 ? 'cancel' : 'directories.back')}
          </SecondaryButton>
          <Group gap="xs">
            {!isNew && stepIndex < steps.length - 1 && (
              <SecondaryButton disabled={!isReady} onClick={() => setStepIndex(steps.length)}>
                {t('directories.finish')}
              </SecondaryButton>
            )}
            <Button type="submit" disabled={!isReady}>
              {t('directories.next')}
            </Button>
          </Group>
        </Group>
      </StackForm>
    </Dialog>
  );
}
