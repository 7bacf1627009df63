using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the attributes of a multipart upload's record.</summary>
internal static class UploadAttributes
{
    /// <summary>The prefix of the object's attributes, which keeps them from applying to the record.</summary>
    private const string Planned = ObjectAttributes.System + "planned.";

    private const string Key = Planned + "key",
        Bucket = ObjectAttributes.System + "upload-bucket",
        Filesystems = ObjectAttributes.System + "upload-filesystems";

    /// <summary>Returns the attributes that store the key and the attributes of the future object.</summary>
    public static ImmutableSortedDictionary<string, string> ForObject(
        string key,
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        NoOptions
            .AddRange(attributes.Select(one => KeyValuePair.Create(Planned + one.Key, one.Value)))
            .SetItem(Key, key);

    /// <param name="filesystems">The filesystems for all parts, so that these can be joined in place.</param>
    public static ImmutableSortedDictionary<string, string> ForRecord(
        KeyAddress at,
        ImmutableSortedDictionary<string, string> attributes,
        ImmutableArray<FsId> filesystems
    ) =>
        ForObject(at.Key, attributes)
            .Add(Bucket, $"{at.BucketId.Value}")
            .Add(Filesystems, string.Join(',', filesystems.Select(fs => fs.Value)));

    /// <summary>Returns the key of the future object, or null if the file is not a record.</summary>
    public static string? KeyOf(FileRecord record) => record.Attributes.GetValueOrDefault(Key);

    /// <summary>Returns the bucket's directory, or null if the file is not a record.</summary>
    public static DirectoryId? BucketOf(FileRecord record) =>
        Digits.TryParse(record.Attributes.GetValueOrDefault(Bucket, ""), out ulong id) ? new DirectoryId(id) : null;

    public static ImmutableArray<FsId> FilesystemsOf(FileRecord record) =>
        [
            .. from text in record.Attributes.GetValueOrDefault(Filesystems, "").Split(',')
            let id = Digits.TryParse(text, out uint number) ? number : 0
            where id > 0
            select new FsId(id),
        ];

    /// <summary>Returns the attributes that the completed object will have.</summary>
    public static ImmutableSortedDictionary<string, string> OfObject(FileRecord record) =>
        NoOptions.AddRange(
            from one in record.Attributes
            where one.Key.StartsWith(Planned, StringComparison.Ordinal) && one.Key != Key
            select KeyValuePair.Create(one.Key[Planned.Length..], one.Value)
        );
}
