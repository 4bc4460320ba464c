/** Groups that contain each other: they do no harm, but nobody has meant them. */
import { useTranslation } from 'react-i18next';
import { Notice } from '../../../components/notice.tsx';

export function GroupCycles({ circles }: { circles: readonly (readonly string[])[] }) {
  const { t } = useTranslation();
  return (
    <Notice tone="warn" title={t('directory.circles')}>
      {circles.map((circle) => (
        <div key={circle.join()}>{[...circle, circle[0]].join(' → ')}</div>
      ))}
    </Notice>
  );
}
