using Eos.Api;
using Eos.Client;
using Eos.Transfers;

namespace Eos.Host.Http;

/// <summary>An object version, with the client through which the caller may access it.</summary>
internal sealed record FoundObject(EosClient Client, string Path, FileRecord File) : FileSnapshot(Client, Path, File)
{
    /// <param name="opens">Whether to also open the file because its contents will be sent.</param>
    public static Task<FoundObject> FindAsync(S3Call call, S3Right right, bool opens = false) =>
        FindAsync(call, call.Bucket, call.Request.Key, call.Request.Version, right, opens);

    /// <exception cref="S3Error">The version does not exist or is a delete marker.</exception>
    public static async Task<FoundObject> FindAsync(
        S3Call call,
        Bucket bucket,
        string key,
        string version,
        S3Right right,
        bool opens = false
    )
    {
        var grant = new GrantQuery(bucket.At(key), right, version);
        var found = await Conflicts.RetryAsync(() => LookUpKeyAsync(call, bucket, grant, opens));
        if (found.File is not { } file)
        {
            throw version.Length > 0
                ? new S3Error(404, "NoSuchVersion", "there is no such version")
                : new S3Error(404, "NoSuchKey", "there is no such key")
                {
                    Headers = [(ObjectHeaders.MarkerHeader, "false")],
                };
        }

        if (!file.IsDeleteMarker())
            return new(call.ClientFor(bucket, grant with { Version = file.VersionId() }), found.Path, file)
            {
                Opened = found.Opened,
            };
        var (status, code) = version.Length > 0 ? (405, "MethodNotAllowed") : (404, "NoSuchKey");
        throw new S3Error(status, code, "the key was deleted")
        {
            Headers = [(ObjectHeaders.MarkerHeader, "true"), (ObjectHeaders.VersionHeader, file.VersionId())],
        };
    }

    /// <summary>Writes a range of the object, or all of it if the range is null, to the response.</summary>
    public async Task SendAsync(S3Call call, ByteSpan? part)
    {
        var known = Opened;
        if (known is { Bytes.IsEmpty: false })
        {
            var (first, length) = part ?? new(0, known.Bytes.Length);
            await call.Response.Body.WriteAsync(known.Bytes.Slice((int)first, (int)length), call.Cancel);
            return;
        }

        if (call.Dependencies.Local() is { } here)
        {
            known ??= await OpenCurrentAsync([], call.Cancel);
            if (
                IsSameVersion(known)
                && here.Serves(known, isRead: true)
                && await here.SendAsync(call.Http, known, part)
            )
                return;
        }

        ByteRange? range = part is { } some ? new ByteRange(some.First, some.Last) : null;
        await CopyToAsync(call.Response.Body, range, known, call.Cancel);
    }

    private static Task<KeyProtocol.KeyFound> LookUpKeyAsync(
        S3Call call,
        Bucket bucket,
        GrantQuery grant,
        bool opens
    ) =>
        BucketCache.FindKeyAsync(
            call.ClientFor(bucket, grant),
            bucket,
            head => new(head, grant.At, grant.Version!) { Opens = opens, TakesBytes = opens },
            call.Cancel
        );
}
