using System.Text.Json;
using System.Xml.Linq;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Names the settings that MinIO adds to those of S3, and that the copy of a bucket does not have.</summary>
internal sealed class MinioSettings(ImportContext context, S3Probe probe, S3Bucket bucket, CancellationToken cancel)
{
    private const string Quotas = "bucket quotas",
        Exclusions = "exclusions from versioning",
        Actions = "lifecycle actions";

    private readonly ProbeRequest _bucket = new(bucket.Name, "");

    public async Task ReportAsync(TargetBucket target)
    {
        await context.Omissions.AskAsync(Exclusions, ReportExclusionsAsync);
        await context.Omissions.AskAsync(Actions, ReportActionsAsync);
        if (target.Record?.IsQuotaNode != true)
            await context.Omissions.AskAsync(Quotas, () => ReportQuotaAsync(target));
    }

    private static ulong ParseQuota(string json)
    {
        try
        {
            var setting = JsonSerializer.Deserialize<JsonElement>(json);
            return Math.Max(NumberOf("size"), NumberOf("quota"));

            ulong NumberOf(string name) => setting.TryGetProperty(name, out var value) ? value.GetUInt64() : 0;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or FormatException)
        {
            throw new EosException(Errno.BadMessage, "the server's response is not valid");
        }
    }

    private async Task ReportExclusionsAsync()
    {
        var setting = await probe.FindXmlAsync(_bucket.With("versioning"));
        foreach (var prefix in setting?.Elements("ExcludedPrefixes").Elements("Prefix") ?? [])
            Drop(Exclusions, $"the copy also keeps the versions of keys in '{prefix.Value}'");
        if ((string?)setting?.Element("ExcludeFolders") == "true")
            Drop(Exclusions, "the copy also keeps the versions of keys that end with a slash");
    }

    private async Task ReportActionsAsync()
    {
        foreach (var rule in (await probe.FindXmlAsync(_bucket.With("lifecycle")))?.Elements("Rule") ?? [])
        foreach (var action in rule.Descendants().Where(IsExtension))
            Drop(Actions, $"dropped {action.Name} of the lifecycle rule '{(string?)rule.Element("ID")}'");

        static bool IsExtension(XElement element) =>
            element is { Name.LocalName: "ExpiredObjectAllVersions", Value: "true" }
            || element is { Name.LocalName: "DelMarkerExpiration" or "AllVersionsExpiration", Value: not ("" or "0") };
    }

    private async Task ReportQuotaAsync(TargetBucket target)
    {
        var json = await probe.FindTextAsync(new("minio", "admin/v3/get-bucket-quota", ("bucket", bucket.Name)));
        if (json is null || ParseQuota(json) is not (> 0 and var bytes))
            return;

        // Limits are set in bytes on disk.
        var sample = target.Record is null
            ? null
            : await target
                .ListAsync(context.Client, cancel)
                .FirstOrDefaultAsync(row => row.File!.Content.Size > 0, cancel);
        var volume = sample?.File!.Content.Layout.PhysicalOf(bytes) ?? bytes;
        Drop(Quotas, $"its quota of {ByteCount.Format(bytes)} is not set in the copy");
        var real = await EosTree.FindRealPathAsync(context.Client, $"{target.Path}/", cancel);
        context.Report.Suggest(
            "eos",
            "quota",
            "set",
            "-g",
            "99",
            "-v",
            $"{volume}",
            "--enforce",
            "-p",
            real.TrimEnd('/')
        );
    }

    private void Drop(string kind, string text) => context.Report.Drop(bucket.UrlOf(""), new(kind, text));
}
