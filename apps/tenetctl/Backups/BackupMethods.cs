using Tenet.Client.Calls;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>The methods of <c>tenetpb.Backup</c>.</summary>
internal static class BackupMethods
{
    public static ClientMethod<BackupStatusRequest, BackupStatusResponse> Status { get; } = ClientMethod.Of<BackupStatusRequest, BackupStatusResponse>("/tenetpb.Backup/Status");

    public static ClientMethod<BackupCopyRequest, BackupCopyResponse> Copy { get; } = ClientMethod.Of<BackupCopyRequest, BackupCopyResponse>("/tenetpb.Backup/Copy");
}
