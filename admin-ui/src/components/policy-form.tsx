/**
 * A form that edits a policy as a draft and saves it with a reason. It is read-only for operators who may not change
 * the policy.
 */

import { Button, Group, SimpleGrid, Stack } from '@mantine/core';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import type { QueryScope } from '#ui/api/query-client.ts';
import { SecondaryButton } from './buttons.tsx';
import { ReasonButton } from './form-dialog.tsx';
import { Surface } from './layout.tsx';
import { type Form, useForm } from './use-form.ts';

interface PolicyFormProps<Policy extends object> {
  /** The current policy. Give the form a `key` that changes with it. */
  readonly policy: Policy;
  readonly readOnly: boolean;
  readonly needsReason?: boolean;
  readonly action: string;
  readonly explanation: string;
  /** The toast to show after saving. */
  readonly successMessage: string;
  /** The queries to refetch after saving. */
  readonly invalidates: readonly QueryScope[];
  onSave(policy: Policy, reason: string): Promise<unknown>;
  children(form: Form<Policy>): ReactNode;
}

export function PolicyForm<Policy extends object>(props: PolicyFormProps<Policy>) {
  const { policy, readOnly, action } = props;
  const { t } = useTranslation();
  const form = useForm(policy);
  const isDirty = JSON.stringify(form.values) !== JSON.stringify(policy);
  return (
    <fieldset disabled={readOnly} className="sg-fieldset">
      <Stack gap="md">
        {props.children(form)}
        {!readOnly && (
          <Group>
            <ReasonButton
              needsReason={props.needsReason ?? false}
              button={<Button disabled={!isDirty}>{action}</Button>}
              title={action}
              explanation={props.explanation}
              onConfirm={(reason) => props.onSave(form.values, reason)}
              success={props.successMessage}
              invalidates={props.invalidates}
            />
            <SecondaryButton disabled={!isDirty} onClick={form.reset}>
              {t('cancel')}
            </SecondaryButton>
          </Group>
        )}
      </Stack>
    </fieldset>
  );
}

/** A titled group of a policy's fields. */
export function PolicySection({ title, children }: { title: string; children: ReactNode }) {
  return (
    <Surface title={title}>
      <SimpleGrid cols={{ base: 1, sm: 2 }}>{children}</SimpleGrid>
    </Surface>
  );
}
