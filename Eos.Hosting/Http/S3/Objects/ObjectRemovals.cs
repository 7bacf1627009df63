using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Handles DeleteObject and DeleteObjects. Deleting a missing key succeeds.</summary>
internal static class ObjectRemovals
{
    private const int MaxKeys = 1000,
        MaxConcurrency = 16;

    public static async Task RemoveAsync(S3Call call)
    {
        var version = call.Request.Version;
        var file = await RemoveAsync(call, call.Request.Key, version, ObjectConditions.Of(call.Request));
        call.SetHeader(ObjectHeaders.MarkerHeader, file?.IsDeleteMarker() == true ? "true" : null);
        call.SetHeader(
            ObjectHeaders.VersionHeader,
            file?.IsDeleteMarker() == true || version.Length > 0 ? file?.VersionId() : null
        );
        call.AnswerNoContent();
    }

    public static async Task RemoveManyAsync(S3Call call)
    {
        await call.RequireEntryAsync();
        var body = await S3Xml.ReadAsync(call, "Delete", S3Xml.MaxListBytes);
        var wanted = body.Elements("Object").ToList();
        if (wanted.Count is 0 or > MaxKeys || wanted.Exists(one => string.IsNullOrEmpty(one.Text("Key"))))
            throw S3Error.Malformed($"the request must specify 1 to {MaxKeys} keys");
        var removed = await RemoveTogetherAsync(call, wanted);
        var results = new XElement[wanted.Count];
        var limits = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = call.Cancel };
        await Parallel.ForAsync(0, wanted.Count, limits, async (index, _) =>
            results[index] =
                HasOnlyKey(wanted[index]) && wanted[index].Text("Key") is { } key && removed.Contains(key)
                    ? new("Deleted", new XElement("Key", key))
                    : await ResultOfAsync(call, wanted[index])
        );
        var isQuiet = string.Equals(body.Text("Quiet"), "true", StringComparison.OrdinalIgnoreCase);
        await call.AnswerAsync("DeleteResult", results.Where(result => !isQuiet || result.Name == "Error"));
    }

    private static bool HasOnlyKey(XElement wanted) => wanted.Elements().Count() == 1;

    /// <summary>Returns the keys that need no request of their own.</summary>
    private static async Task<HashSet<string>> RemoveTogetherAsync(S3Call call, List<XElement> wanted)
    {
        if (call.Bucket is not { Versioning: BucketVersioning.Off } bucket)
            return [];

        var keys = wanted
            .Where(HasOnlyKey)
            .Select(one => one.Text("Key")!)
            .Where(key => key.Length <= ObjectNames.MaxKeyLength)
            .Where(key => call.FindCredentialDenial(S3Action.OnObject("Delete", key, "")) is null)
            .ToList();
        if (keys.Count == 0)
            return [];

        try
        {
            // The gateway leaves the keys for which the policy decides otherwise than for the first.
            var client = call.For(S3Action.OnObject("Delete", keys[0], "")).ClientFor(S3Right.WRITE);
            return await client.RemoveKeysAsync(bucket.At(""), keys, call.Cancel);
        }
        catch (EosException error) when (error.Why is not (Errno.NoNetwork or Errno.TimedOut))
        {
            return []; // Each key then gets the error from its own request.
        }
    }

    private static async Task<XElement> ResultOfAsync(S3Call call, XElement wanted)
    {
        var (key, version) = (wanted.Text("Key")!, wanted.Text("VersionId"));
        XElement?[] named = [new("Key", key), S3Xml.Optional("VersionId", version)];
        try
        {
            var conditions = new ObjectConditions(wanted.Text("ETag"), null)
            {
                Modified = ObjectConditions.TimeOf(wanted.Text("LastModifiedTime")),
                Size = S3Request.ParseNumber(wanted.Text("Size"), "Size"),
            };
            var file = await RemoveAsync(
                call.For(S3Action.OnObject("Delete", key, version ?? "")),
                key,
                version ?? "",
                conditions
            );
            return file?.IsDeleteMarker() == true
                ? new(
                    "Deleted",
                    named,
                    new XElement("DeleteMarker", true),
                    new XElement("DeleteMarkerVersionId", file.VersionId())
                )
                : new("Deleted", named);
        }
        catch (Exception failure)
            when ((failure is EosException refusal ? S3Error.From(refusal) : failure) is S3Error error)
        {
            return new(
                "Error",
                named,
                new XElement("Code", error.Code),
                new XElement("Message", DavXml.Printable(error.Message))
            );
        }
    }

    /// <summary>Deletes a key or version. A WRITE grant does not allow deleting a version permanently.</summary>
    /// <returns>The delete marker that was created, or the version that was removed.</returns>
    private static async Task<FileRecord?> RemoveAsync(
        S3Call call,
        string key,
        string version,
        ObjectConditions conditions
    )
    {
        var bucket = call.Bucket;
        var isForGood = version.Length > 0 && bucket.Versioning != BucketVersioning.Off;
        var client = isForGood ? call.Client : call.ClientFor(S3Right.WRITE);
        var change = new KeyChange(KeyAction.Remove, bucket.Versioning)
        {
            Version = version,
            BypassesGovernance = call.Request.IsSet("x-amz-bypass-governance-retention"),
        };
        return await Conflicts.RetryAsync(async () =>
        {
            var seen = conditions.IsEmpty
                ? null
                : (await client.FindKeyAsync(bucket.At(key), version, call.Cancel)).File;
            if (seen is null && !conditions.IsEmpty)
                return null;
            conditions.CheckForChange(seen);
            var isHidden = version.Length == 0 && seen?.IsDeleteMarker() == true;
            return await client.ChangeKeyAsync(
                bucket.At(key),
                change with
                {
                    Expects = isHidden ? default(OpenId) : seen?.Open,
                },
                call.Cancel
            );
        });
    }
}
