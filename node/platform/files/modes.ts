/**
 * Modes of what a process makes in the data folder.
 *
 * Where each process has a user of its own, the default ACL of the folder says who else may open a file (node/host/systemd/rights-table.ts).
 * The group's bits are then only the most that the ACL can give; the group itself gets nothing by them (acl(5)).
 */
import { isPackaged } from '#node/platform/runtime/unit.ts';

export const FILE_MODE = isPackaged() ? 0o660 : 0o600;
export const FOLDER_MODE = isPackaged() ? 0o770 : 0o700;
/** For every process that may enter the folder. */
export const SHOWN_MODE = 0o644;
