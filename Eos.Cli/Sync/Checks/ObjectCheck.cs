using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Compares what the source and the copy answer to the same requests for one version of an object.</summary>
/// <param name="copies">Reads from the instance's S3 port.</param>
/// <param name="bucket">The name of the copy's bucket.</param>
internal sealed partial class ObjectCheck(
    ImportContext context,
    S3Probe probe,
    S3Probe copies,
    string bucket,
    bool hasOpaqueETags,
    CancellationToken cancel
)
{
    private const string Headers = "headers",
        Tags = "tags",
        Parts = "part boundaries",
        Length = "content-length",
        Modified = "last-modified",
        VersionHeader = "x-amz-version-id",
        LockPrefix = "x-amz-object-lock-",
        ChecksumPrefix = "x-amz-checksum-",
        EncryptionHeader = "x-amz-server-side-encryption";

    private readonly CheckReport _report = context.Check;

    [GeneratedRegex("^(content-(type|disposition|encoding|language)|cache-control|expires|x-amz-meta-.*)$")]
    private static partial Regex StoredHeader { get; }

    [GeneratedRegex(@"^[0-9a-f]{32}(-(?<parts>[1-9]\d{0,4}))?$")]
    private static partial Regex DigestETag { get; }

    /// <summary>Returns the tags of a document as sorted text.</summary>
    public static string TagsOf(XElement? document) =>
        Format(
            (document?.Descendants("Tag") ?? []).Select(tag =>
                ((string?)tag.Element("Key") ?? "", (string?)tag.Element("Value") ?? "")
            )
        );

    /// <summary>Returns the tags among stored attributes as sorted text.</summary>
    public static string TagsOf(IReadOnlyDictionary<string, string> attributes) =>
        Format(ObjectAttributes.ParseTags(attributes.GetValueOrDefault(ObjectAttributes.Tags, "")));

    /// <returns>The id of the source's version if the copy has the same, or else null.</returns>
    public async Task<string?> CompareAsync(ProbeRequest source, KeyFound copy, string path)
    {
        var target = source with { Bucket = bucket };
        var (headers, served) = (await probe.HeadAsync(source), await copies.HeadAsync(target));
        var id = headers.GetValueOrDefault(VersionHeader);
        var isSameVersion =
            id is not null
            && _report.Compare(
                "version ids",
                path,
                id,
                served.GetValueOrDefault(VersionHeader, ObjectAttributes.NullVersion)
            );
        _report.Compare(CheckReport.Sizes, path, headers.GetValueOrDefault(Length), served.GetValueOrDefault(Length));
        if (TimeOf(headers, Modified) is { } modified)
            _report.Compare(CheckReport.Times, path, Format(modified), Format(TimeOf(served, Modified) ?? default));

        // An ETag that is not a digest of the contents is replaced by one.
        var etag = DigestETag.Match(ETagOf(headers));
        if (etag.Success && !hasOpaqueETags && !headers.ContainsKey(EncryptionHeader))
            _report.Compare("ETags", path, etag.Value, ETagOf(served));
        if (etag.Groups["parts"] is { Success: true } count)
            await _report.TryAsync(Parts, () =>
                ComparePartsAsync(source, target, int.Parse(count.Value, CultureInfo.InvariantCulture), headers, path)
            );

        CompareHeaders(headers, served, path);
        CompareIfAny(Omissions.Retentions, path, RetentionOf(headers), RetentionOf(served));
        CompareIfAny(Omissions.LegalHolds, path, HoldOf(headers), HoldOf(served));
        await _report.TryAsync(Tags, async () =>
            CompareIfAny(
                Tags,
                path,
                TagsOf(await probe.FindXmlAsync(source.With("tagging"))),
                TagsOf(await copies.FindXmlAsync(target.With("tagging")))
            )
        );
        if (context.Options.ComparesChecksums)
            await _report.TryAsync(CheckReport.Contents, () => CompareContentsAsync(source, target, path));
        else if (copy.File!.Content.Size > 0 && !copy.File.IsOnTape())
            await _report.TryAsync(CheckReport.Contents, () => CheckReplicasAsync(copy.Path, path));
        return isSameVersion ? id : null;
    }

    private static string Format(IEnumerable<(string Name, string Value)> pairs) =>
        string.Join("; ", pairs.Select(pair => $"{pair.Name}={pair.Value}").Order(StringComparer.Ordinal));

    private static string Format(DateTimeOffset time) => time.ToString("u", CultureInfo.InvariantCulture);

    private static DateTimeOffset? TimeOf(Dictionary<string, string> headers, string name) =>
        DateTimeOffset.TryParse(
            headers.GetValueOrDefault(name),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    private static string ETagOf(Dictionary<string, string> headers) =>
        headers.GetValueOrDefault("etag", "").Trim('"').ToLowerInvariant();

    private static string RetentionOf(Dictionary<string, string> headers) =>
        TimeOf(headers, LockPrefix + "retain-until-date") is { } end && end > Ambient.Time.GetUtcNow()
            ? $"{headers.GetValueOrDefault(LockPrefix + "mode")} until {Format(end)}"
            : "";

    private static string HoldOf(Dictionary<string, string> headers) =>
        headers.GetValueOrDefault(LockPrefix + "legal-hold") == "ON" ? "ON" : "";

    private static string ChecksumsOf(Dictionary<string, string> headers) =>
        Format(
            from header in headers
            where
                header.Key.StartsWith(ChecksumPrefix, StringComparison.Ordinal) && header.Key != ChecksumPrefix + "type"
            select (header.Key[ChecksumPrefix.Length..].ToUpperInvariant(), header.Value)
        );

    private static List<(string, string)> MetadataOf(Dictionary<string, string> headers) =>
        [.. headers.Where(one => StoredHeader.IsMatch(one.Key)).Select(one => (one.Key, one.Value))];

    private void CompareIfAny(string kind, string path, string source, string copy)
    {
        if (source.Length + copy.Length > 0)
            _report.Compare(kind, path, source, copy);
    }

    private void CompareHeaders(Dictionary<string, string> headers, Dictionary<string, string> served, string path)
    {
        var (original, copied) = (MetadataOf(headers), MetadataOf(served));
        _report.Compare(Headers, path, Format(original.Except(copied)), Format(copied.Except(original)));
        CompareIfAny(Omissions.Checksums, path, ChecksumsOf(headers), ChecksumsOf(served));

        if (headers.ContainsKey("x-amz-website-redirect-location"))
            context.Report.Drop(path, new("website redirects", "has no website redirect in the copy"));
        if (headers.ContainsKey(EncryptionHeader))
            context.Omissions.Add("encryption of objects");
        if (headers.GetValueOrDefault("x-amz-storage-class") is not (null or "STANDARD"))
            context.Omissions.Add("storage classes");
    }

    /// <param name="whole">The source's headers for the whole object.</param>
    private async Task ComparePartsAsync(
        ProbeRequest source,
        ProbeRequest target,
        int count,
        Dictionary<string, string> whole,
        string path
    )
    {
        var (sizes, copied) = (new List<long>(), new List<long>());
        for (var number = 1; number <= count; number++)
        {
            var headers = await probe.HeadAsync(source.With("partNumber", $"{number}"));
            if (!Digits.TryParse(headers.GetValueOrDefault(Length, ""), out long size))
                return;
            if (
                count > 1
                && number == 1
                && headers[Length] == whole.GetValueOrDefault(Length)
                && !headers.ContainsKey("content-range")
            )
                return; // The server ignores the number, so no client can have relied on the parts.
            sizes.Add(size);

            var served = await copies.HeadAsync(target.With("partNumber", $"{number}"));
            copied.Add(long.Parse(served[Length], CultureInfo.InvariantCulture));
            if (copied[^1] != size)
                break; // The copy may not have the later parts.
        }

        _report.Compare(Parts, path, PartSizes.Text(sizes), PartSizes.Text(copied));
    }

    /// <summary>Finds the damage that the instance knows of, without reading the contents.</summary>
    private async Task CheckReplicasAsync(string stored, string path)
    {
        if (
            await context.FindAsync(stored, cancel) is FileInformation { File.IsHardLink: false } found
            && found.GoodCopies < found.File.Content.Layout.Needed
        )
            _report.AddDifference(CheckReport.Contents, path, "is lost or offline in the copy");
    }

    private async Task CompareContentsAsync(ProbeRequest source, ProbeRequest target, string path)
    {
        if (await context.Reader.AreEqualAsync(() => probe.OpenAsync(source), () => copies.OpenAsync(target), cancel))
            _report.AddEqual(CheckReport.Contents);
        else
            _report.AddDifference(CheckReport.Contents, path, "differs from its source, or cannot be read");
    }
}
