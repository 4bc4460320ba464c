/**
 * A form that edits a policy as a draft and saves it with a reason. It is read-only for operators who may not change
 * the policy.
 */
import { Button, Group, Stack } from '@mantine/core';
import type { QueryKey } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from './buttons.tsx';
import { ReasonDialog } from './form-dialog.tsx';
import { type Form, useForm } from './use-form.ts';

interface PolicyFormProps<Policy extends object> {
  /** The current policy. Give the form a `key` that changes with it. */
  readonly policy: Policy;
  readonly readOnly: boolean;
  readonly action: string;
  readonly explanation: string;
  readonly saved: string;
  /** The query to refetch after saving. */
  readonly queryKey: QueryKey;
  onSave(policy: Policy, reason: string): Promise<unknown>;
  children(form: Form<Policy>): ReactNode;
}

export function PolicyForm<Policy extends object>(props: PolicyFormProps<Policy>) {
  const { policy, readOnly, action } = props;
  const { t } = useTranslation();
  const form = useForm(policy);
  const [saving, setSaving] = useState(false);
  const changed = JSON.stringify(form.values) !== JSON.stringify(policy);
  return (
    <fieldset disabled={readOnly} className="sg-fieldset">
      <Stack gap="md">
        {props.children(form)}
        {!readOnly && (
          <Group>
            <Button disabled={!changed} onClick={() => setSaving(true)}>
              {action}
            </Button>
            <SecondaryButton disabled={!changed} onClick={form.reset}>
              {t('cancel')}
            </SecondaryButton>
          </Group>
        )}
      </Stack>
      <ReasonDialog
        opened={saving}
        title={action}
        explanation={props.explanation}
        onClose={() => setSaving(false)}
        onConfirm={(reason) => props.onSave(form.values, reason)}
        success={props.saved}
        invalidates={[props.queryKey]}
      />
    </fieldset>
  );
}
