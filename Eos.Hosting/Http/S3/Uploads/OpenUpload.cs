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
{
    /// <summary>Before the numbers of parts, so that it is the first to go.</summary>
    public const string PlanName = "+plan";

    /// <summary>Before the attributes of the object, which must not count for the plan itself.</summary>
    private const string Planned = ObjectAttributes.System + "planned.";

    private const string KeyAttribute = Planned + "key";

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

    /// <summary>By their numbers, in order.</summary>
    public async Task<List<(int Number, FileRecord File)>> ListPartsAsync(
        int after,
        int max,
        CancellationToken cancel
    ) =>
        [
            .. from row in await Client.ListKeysAsync(At, "", new KeyRange(NameOf(after + 1), "", max, false), cancel)
            where row is { File: not null, Key.Length: 5 } && row.Key.All(char.IsAsciiDigit)
            select (int.Parse(row.Key, CultureInfo.InvariantCulture), row.File!),
        ];

    public NewObject Part(S3Call call, int number) =>
        new(call, Client, At with { Key = NameOf(number) }) { PartsFolder = Folder, Beside = Plan.Content.Locations };

    /// <summary>What can't be removed now expires.</summary>
    public async Task DropAsync()
    {
        try
        {
            await Client.DropUploadAsync(At, CancellationToken.None);
        }
        catch (EosException)
        {
            // the request has had its effect
        }
    }
}
