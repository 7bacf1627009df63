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

/// <summary>Compares what an S3 server answers for one version of an object with what its copy stores.</summary>
internal sealed partial class ObjectCheck(
    ImportContext context,
    S3Probe probe,
    bool hasOpaqueETags,
    CancellationToken cancel
)
{
    private const string Headers = "headers",
        Tags = "tags",
        Parts = "part boundaries",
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
        var (headers, file) = (await probe.HeadAsync(source), copy.File!);
        var id = headers.GetValueOrDefault("x-amz-version-id");
        var isSameVersion = id is not null && _report.Compare("version ids", path, id, file.VersionId());
        _report.Compare(CheckReport.Sizes, path, headers.GetValueOrDefault("content-length"), $"{file.Content.Size}");
        if (TimeOf(headers.GetValueOrDefault("last-modified")) is { } modified)
            _report.Compare(CheckReport.Times, path, Format(modified), Format(file.Times.Modified.ToDateTimeOffset()));

        // An ETag that is not a digest of the contents is replaced by one.
        var etag = DigestETag.Match(headers.GetValueOrDefault("etag", "").Trim('"').ToLowerInvariant());
        if (etag.Success && !hasOpaqueETags && !headers.ContainsKey(EncryptionHeader))
            _report.Compare("ETags", path, etag.Value, file.Attributes.GetValueOrDefault(ObjectAttributes.ETag));
        if (etag.Groups["parts"] is { Success: true } count)
            await _report.TryAsync(Parts, () =>
                ComparePartsAsync(source, int.Parse(count.Value, CultureInfo.InvariantCulture), file, path)
            );

        CompareHeaders(headers, file, path);
        CompareLocks(headers, file, path);
        await _report.TryAsync(Tags, async () =>
            CompareIfAny(Tags, path, TagsOf(await probe.FindXmlAsync(source.With("tagging"))), TagsOf(file.Attributes))
        );
        if (context.Options.ComparesChecksums)
            await _report.TryAsync(CheckReport.Contents, () => CompareContentsAsync(source, copy.Path, path));
        else if (file.Content.Size > 0 && !file.IsOnTape())
            await _report.TryAsync(CheckReport.Contents, () => CheckReplicasAsync(copy.Path, path));
        return isSameVersion ? id : null;
    }

    private static string Format(IEnumerable<(string Name, string Value)> pairs) =>
        string.Join("; ", pairs.Select(pair => $"{pair.Name}={pair.Value}").Order(StringComparer.Ordinal));

    private static string Format(DateTimeOffset time) => time.ToString("u", CultureInfo.InvariantCulture);

    private static DateTimeOffset? TimeOf(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;

    private void CompareIfAny(string kind, string path, string source, string copy)
    {
        if (source.Length + copy.Length > 0)
            _report.Compare(kind, path, source, copy);
    }

    private void CompareHeaders(Dictionary<string, string> headers, FileRecord file, string path)
    {
        var served = headers.Where(one => StoredHeader.IsMatch(one.Key)).Select(one => (one.Key, one.Value)).ToList();
        var stored = file
            .Attributes.Where(one => one.Key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal))
            .Select(one => (one.Key[ObjectAttributes.Header.Length..], one.Value))
            .ToList();
        _report.Compare(Headers, path, Format(served.Except(stored)), Format(stored.Except(served)));

        var checksums =
            from header in headers
            where
                header.Key.StartsWith(ChecksumPrefix, StringComparison.Ordinal) && header.Key != ChecksumPrefix + "type"
            select (header.Key[ChecksumPrefix.Length..].ToUpperInvariant(), header.Value);
        var kept = file.Attributes.GetValueOrDefault(ObjectAttributes.Checksum)?.Split(',');
        CompareIfAny(
            Omissions.Checksums,
            path,
            Format(checksums),
            kept is [var kind, _, var sum] ? Format([(kind, sum)]) : ""
        );

        if (headers.ContainsKey("x-amz-website-redirect-location"))
            context.Report.Drop(path, new("website redirects", "has no website redirect in the copy"));
        if (headers.ContainsKey(EncryptionHeader))
            context.Omissions.Add("encryption of objects");
        if (headers.GetValueOrDefault("x-amz-storage-class") is not (null or "STANDARD"))
            context.Omissions.Add("storage classes");
    }

    private void CompareLocks(Dictionary<string, string> headers, FileRecord file, string path)
    {
        const string prefix = "x-amz-object-lock-";
        var (until, kept) = (
            TimeOf(headers.GetValueOrDefault(prefix + "retain-until-date")),
            Retention.Of(file.Attributes)
        );
        CompareIfAny(
            Omissions.Retentions,
            path,
            RetentionOf(headers.GetValueOrDefault(prefix + "mode"), until),
            RetentionOf(kept?.Mode, kept?.End)
        );
        CompareIfAny(
            Omissions.LegalHolds,
            path,
            HoldOf(headers.GetValueOrDefault(prefix + "legal-hold")),
            HoldOf(file.Attributes.GetValueOrDefault(ObjectAttributes.LegalHold))
        );

        static string RetentionOf(string? mode, DateTimeOffset? end) =>
            end > Ambient.Time.GetUtcNow() ? $"{mode} until {Format(end.Value)}" : "";

        static string HoldOf(string? status) => status == "ON" ? status : "";
    }

    private async Task ComparePartsAsync(ProbeRequest source, int count, FileRecord file, string path)
    {
        var sizes = new List<long>();
        for (var number = 1; number <= count; number++)
        {
            var headers = await probe.HeadAsync(source.With("partNumber", $"{number}"));
            if (!Digits.TryParse(headers.GetValueOrDefault("content-length", ""), out long size))
                return;
            if (count > 1 && (ulong)size == file.Content.Size && number == 1 && !headers.ContainsKey("content-range"))
                return; // The server ignores the number, so no client can have relied on the parts.
            sizes.Add(size);
        }

        _report.Compare(Parts, path, PartSizes.Text(sizes), PartSizes.Text(PartSizes.Of(file)));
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

    /// <param name="stored">The path of the file that holds the copy.</param>
    private async Task CompareContentsAsync(ProbeRequest source, string stored, string path)
    {
        if (
            await context.Reader.AreEqualAsync(
                () => probe.OpenAsync(source),
                async () => await context.Client.OpenReadAsync(stored, cancel),
                cancel
            )
        )
            _report.AddEqual(CheckReport.Contents);
        else
            _report.AddDifference(CheckReport.Contents, path, "differs from its source, or cannot be read");
    }
}
