using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// An upload in parts: a hidden directory of the bucket with a file for each part, and an empty one that says what the
/// object is to be. The parts are put on the filesystems of that one, where they can be joined.
/// </summary>
/// <param name="Folder">The path of the directory.</param>
internal sealed record OpenUpload(EosClient Client, KeyAddress At, string Folder, FileRecord Plan)
    : MultipartUpload(Client, At, Folder)
{
    /// <summary>Before the numbers of parts, so that it is the first to go.</summary>
    public const string PlanName = "+plan";

    /// <summary>Before the attributes of the object, which must not count for the plan itself.</summary>
    private const string Planned = ObjectAttributes.System + "planned.";

    private const string KeyAttribute = Planned + "key";

    /// <inheritdoc cref="KeyProtocol.KeyFound.TakesVersionIds"/>
    public bool TakesVersionIds { get; private init; }

    /// <summary>Those of the object.</summary>
    public ImmutableSortedDictionary<string, string> Attributes =>
        NoOptions.AddRange(
            from one in Plan.Attributes
            where one.Key.StartsWith(Planned, StringComparison.Ordinal) && one.Key != KeyAttribute
            select KeyValuePair.Create(one.Key[Planned.Length..], one.Value)
        );

    /// <summary>What the object is to have; null: none.</summary>
    public ObjectChecksum? Checksum =>
        ObjectChecksum.Parse(Plan.Attributes.GetValueOrDefault(Planned + ObjectAttributes.Checksum));

    public static string NameOf(int part) => part.ToString("d5", CultureInfo.InvariantCulture);

    public static ImmutableSortedDictionary<string, string> PlanOf(
        string key,
        IEnumerable<KeyValuePair<string, string>> attributes
    ) =>
        NoOptions
            .AddRange(attributes.Select(one => KeyValuePair.Create(Planned + one.Key, one.Value)))
            .Add(KeyAttribute, key);

    /// <summary>Null: the request names none.</summary>
    public static async Task<OpenUpload?> FindAsync(S3Call call)
    {
        var client = call.ClientFor(S3Right.WRITE);
        if (AddressOf(call) is not { } at)
            return null;
        var found = await client.FindKeyAsync(at with { Key = PlanName }, "", call.Cancel);
        return found.File?.Attributes.GetValueOrDefault(KeyAttribute) == call.Request.Key
            ? new(client, at, found.Path[..found.Path.LastIndexOf('/')], found.File!)
            {
                TakesVersionIds = found.TakesVersionIds,
            }
            : null;
    }

    /// <summary>Null: the request has no id that an upload could have.</summary>
    public static KeyAddress? AddressOf(S3Call call) =>
        call.Request.Query("uploadId") is { Length: 32 } id && id.All(char.IsAsciiHexDigitLower)
            ? call.Bucket.At("") with
            {
                Upload = id,
            }
            : null;

    public static NewObject Part(S3Call call, MultipartUpload upload, string name) =>
        new(
            call,
            new KeyUpload(upload.Client, upload.At with { Key = name }, BucketVersioning.Off) { Folder = upload.Folder }
        );

    public NewObject Part(S3Call call, int number) =>
        Part(call, this, NameOf(number)) with
        {
            Beside = Plan.Content.Locations,
        };
}
