using Eos.Api;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Maps S3 storage classes. The requested class has no effect, because the directory determines the layout. A file that
/// is only on tape appears as GLACIER, and RestoreObject stages it.
/// </summary>
internal static class StorageClasses
{
    public const string Standard = "STANDARD";

    private const string OnTape = "GLACIER";

    /// <summary>The stage request id, which all restores of a file share.</summary>
    private const string RestoreId = "s3-restore";

    public static bool IsKnown(string name) =>
        name
            is Standard
                or OnTape
                or "REDUCED_REDUNDANCY"
                or "STANDARD_IA"
                or "ONEZONE_IA"
                or "INTELLIGENT_TIERING"
                or "GLACIER_IR"
                or "DEEP_ARCHIVE";

    public static string Of(FileRecord file) =>
        file.Content is { IsEvicted: true, Locations.IsEmpty: true, Size: > 0 } ? OnTape : Standard;

    public static void WriteHeaders(S3Call call, FileRecord file)
    {
        if (file.IsOffline())
        {
            call.SetHeader("x-amz-storage-class", OnTape);
            call.SetHeader("x-amz-restore", file.Requests().Length > 0 ? "ongoing-request=\"true\"" : null);
        }
        else if (file.IsOnTape() && file.HolderCount() > 0)
        {
            call.SetHeader("x-amz-restore", "ongoing-request=\"false\"");
        }
    }

    public static async Task RestoreAsync(S3Call call)
    {
        await S3Xml.ReadBytesAsync(call, S3Xml.MaxSettingBytes);
        var found = await FoundObject.FindAsync(call, S3Right.FULL_CONTROL);
        if (!found.File.IsOnTape())
            throw new S3Error(403, "InvalidObjectState", "the object is not on tape");
        if (!found.File.IsOffline())
            return;
        if (found.File.Requests().Contains(RestoreId))
            throw new S3Error(409, "RestoreAlreadyInProgress", "the object is being staged");
        await found.Client.AskAsync<Status>(
            head => new WorkflowProtocol.Prepare(head, found.Path, TapeStep.Stage, RestoreId),
            call.Cancel
        );
        call.Response.StatusCode = StatusCodes.Status202Accepted;
    }
}
