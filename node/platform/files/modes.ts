/**
 * Modes for files and folders created in the data folder.
 *
 * When each process has its own user, the folder's default ACL controls access (node/host/systemd/rights-table.ts). The
 * group bits are then only the ACL mask and grant the group nothing (acl(5)).
 */
import { isPackaged } from '#node/platform/runtime/unit.ts';

export const FILE_MODE = isPackaged() ? 0o660 : 0o600;
export const FOLDER_MODE = isPackaged() ? 0o770 : 0o700;
/** Readable by every process that may enter the folder. */
export const WORLD_READABLE_MODE = 0o644;
