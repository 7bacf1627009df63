using System.Xml;
using System.Xml.Linq;
using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>Compares the settings of a bucket with those of its copy, except for those that give access.</summary>
internal sealed class SettingsCheck(CheckReport report, S3Probe probe, ProbeRequest bucket, TargetBucket copy)
{
    private const string Rules = "lifecycle rules";

    public async Task RunAsync()
    {
        await CompareAsync(
            "versioning settings",
            "versioning",
            found => (string?)found.Element("Status") ?? "",
            Stored(ObjectAttributes.Versioning)
        );
        await CompareAsync(Omissions.ObjectLocks, "object-lock", LockOf, Stored(ObjectAttributes.ObjectLock));
        await CompareAsync("bucket tags", "tagging", ObjectCheck.TagsOf, ObjectCheck.TagsOf(copy.Record!.Attributes));
        await CompareAsync("CORS settings", "cors", CorsOf, CorsOf(ParseStored(ObjectAttributes.User + "cors")));
        await report.TryAsync(Rules, CompareRulesAsync);
    }

    private static string LockOf(XElement setting)
    {
        if (setting.Descendants("Mode").FirstOrDefault() is not { Value.Length: > 0 } mode)
            return (string?)setting.Element("ObjectLockEnabled") ?? "";

        var period = mode.Parent!.Elements().FirstOrDefault(one => one != mode && one.Value is not ("" or "0"));
        return $"{mode.Value},{period?.Name},{period?.Value}";
    }

    private static string CorsOf(XElement setting) =>
        string.Join(
            "; ",
            ChildrenOf(setting, "CORSRule")
                .Select(rule =>
                    string.Join(
                        ' ',
                        rule.Elements().Select(one => $"{one.Name.LocalName}={one.Value}").Order(StringComparer.Ordinal)
                    )
                )
        );

    private static IEnumerable<XElement> ChildrenOf(XElement? parent, string name) =>
        parent?.Elements().Where(one => one.Name.LocalName == name) ?? [];

    /// <summary>Returns the values that decide which objects a rule removes, and when.</summary>
    private static string TermsOf(XElement rule) =>
        string.Join(
            ' ',
            rule.Descendants()
                .Where(one => one is { HasElements: false, Value: not ("" or "0" or "false") })
                .Where(one =>
                    one.Name.LocalName
                        is "Prefix"
                            or "Key"
                            or "Value"
                            or "ObjectSizeGreaterThan"
                            or "ObjectSizeLessThan"
                    || one.Parent!.Name.LocalName is "Expiration" or "NoncurrentVersionExpiration"
                )
                .Where(one => one.Name.LocalName != "ExpiredObjectAllVersions")
                .Select(one =>
                    $"{one.Name.LocalName}={(one.Name.LocalName == "Date" ? one.Value.Split('T')[0] : one.Value)}"
                )
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    private string Stored(string key) => copy.Record!.Attributes.GetValueOrDefault(key, "");

    private XElement ParseStored(string key)
    {
        try
        {
            return XElement.Parse(Stored(key));
        }
        catch (XmlException)
        {
            return new("Missing");
        }
    }

    private Task CompareAsync(string kind, string resource, Func<XElement, string> format, string stored) =>
        report.TryAsync(kind, async () =>
        {
            var served = await probe.FindXmlAsync(bucket.With(resource)) is { } found ? format(found) : "";
            if (served.Length + stored.Length > 0)
                report.Compare(kind, copy.Path, served, stored);
        });

    private async Task CompareRulesAsync()
    {
        var served = ChildrenOf(await probe.FindXmlAsync(bucket.With("lifecycle")), "Rule").Select(TermsOf).ToList();
        var stored = ChildrenOf(ParseStored(ObjectAttributes.Lifecycle), "Rule").Select(TermsOf).ToList();
        if (served.Count + stored.Count == 0)
            return;

        report.Compare(
            Rules,
            copy.Path,
            string.Join("; ", served.Except(stored)),
            string.Join("; ", stored.Except(served))
        );
        report.AddOutOfScope("status of lifecycle rules", "they are imported disabled");
    }
}
