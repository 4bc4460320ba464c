/** A step of the guide: its number, what it is for, whether it is done, and what to do. */
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import type { CloudGuide, CloudServerRow } from '../../../api/types.ts';
import { StatusBadge } from '../../../components/mark.tsx';
import { Card } from '../../../components/surface.tsx';
import { LongText } from '../../../components/text.tsx';

/** What every step is given. */
export interface StepProps {
  readonly number: number;
  readonly server: CloudServerRow;
  readonly guide: CloudGuide;
}

interface CloudStepProps {
  readonly number: number;
  readonly title: string;
  readonly text: ReactNode;
  /** Null: nobody can tell from here. */
  readonly done: boolean | null;
  readonly children?: ReactNode;
}

export function CloudStep({ number, title, text, done, children }: CloudStepProps) {
  const { t } = useTranslation();
  const mark = done !== null && (
    <StatusBadge tone={done ? 'good' : 'none'}>{t(done ? 'cloud.done' : 'cloud.toDo')}</StatusBadge>
  );
  return (
    <Card title={`${number}. ${title}`} aside={mark} align="flex-start">
      <LongText>{text}</LongText>
      {children}
    </Card>
  );
}
