using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// A multipart upload in progress: a hidden directory in the bucket with one file per part, and an empty plan file with
/// the object's attributes. Parts are placed on the plan file's filesystems, where they can be joined.
/// </summary>
/// <param name="Folder">The path of the directory.</param>
internal sealed record OpenUpload(EosClient Client, KeyAddress At, string Folder, FileRecord Plan)
    : PartsFolder(Client, At, Folder)
{
    /// <summary>The plan file's name. It sorts before the part numbers, so the plan is removed first.</summary>
    public const string PlanName = "+plan";

    /// <summary>The prefix of the object's attributes, which keeps them from applying to the plan file.</summary>
    private const string PlannedPrefix = ObjectAttributes.System + "planned.";

    private const string KeyAttribute = PlannedPrefix + "key";

    /// <summary>The attributes that the completed object will have.</summary>
    public ImmutableSortedDictionary<string, string> Attributes =>
        NoOptions.AddRange(
            from one in Plan.Attributes
            where one.Key.StartsWith(PlannedPrefix, StringComparison.Ordinal) && one.Key != KeyAttribute
            select KeyValuePair.Create(one.Key[PlannedPrefix.Length..], one.Value)
        );

    /// <summary>The checksum algorithm and type requested for the object, or null.</summary>
    public ObjectChecksum? Checksum =>
        ObjectChecksum.Parse(Plan.Attributes.GetValueOrDefault(PlannedPrefix + ObjectAttributes.Checksum));

    public static string NameOf(int part) => part.ToString("d5", CultureInfo.InvariantCulture);

    public static ImmutableSortedDictionary<string, string> PlanOf(
        string key,
        IEnumerable<KeyValuePair<string, string>> attributes
    ) =>
        NoOptions
            .AddRange(attributes.Select(one => KeyValuePair.Create(PlannedPrefix + one.Key, one.Value)))
            .Add(KeyAttribute, key);

    /// <summary>Returns the upload that the request names, or null if there is none.</summary>
    /// <exception cref="StaleBucketException">The call's bucket is cached, and may have changed.</exception>
    public static async Task<OpenUpload?> FindAsync(S3Call call)
    {
        var client = call.ClientFor(S3Right.WRITE);
        if (AddressOf(call) is not { } at)
            return call.Bucket.IsCached ? throw new StaleBucketException() : null;
        var found = await BucketCache.FindKeyAsync(
            client,
            call.Bucket,
            head => new(head, at with { Key = PlanName }, ""),
            call.Cancel
        );
        return found.File?.Attributes.GetValueOrDefault(KeyAttribute) == call.Request.Key
            ? new(client, at, found.Path[..found.Path.LastIndexOf('/')], found.File!)
            : null;
    }

    /// <summary>Returns the upload's address, or null if the upload id is missing or malformed.</summary>
    public static KeyAddress? AddressOf(S3Call call) =>
        call.Request.Query("uploadId") is { Length: 32 } id && id.All(char.IsAsciiHexDigitLower)
            ? call.Bucket.At("") with
            {
                Upload = id,
            }
            : null;

    /// <summary>Looks up and opens a part. Returns null if there is none.</summary>
    public async Task<FileSnapshot?> OpenPartAsync(int number, CancellationToken cancel)
    {
        var at = At with { Key = NameOf(number) };
        var found = await Client.AskAsync<KeyProtocol.KeyFound>(
            head => new KeyProtocol.FindKey(head, at, "") { Opens = true, TakesBytes = true },
            cancel
        );
        return found.File is { } file ? new(Client, found.Path, file) { Opened = found.Opened } : null;
    }

    public static NewObject Part(S3Call call, PartsFolder upload, string name) =>
        new(
            call,
            new KeyUpload(upload.Client, upload.At with { Key = name }, BucketVersioning.Off) { Folder = upload.Folder }
        );

    public NewObject Part(S3Call call, int number) =>
        Part(call, this, NameOf(number)) with
        {
            PreferredFilesystems = Plan.Content.Locations,
        };
}
