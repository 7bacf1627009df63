using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Records the permissions of a recycled entry's ancestors, so that a restore can name new readers. Users can list the
/// record, so it has the mode of each directory, but only a digest of its owner and ACLs.
/// </summary>
internal static class PastParents
{
    public const string Field = "parents",
        BucketsField = "buckets";

    private static readonly string[] AclKeys =
    [
        EntryAcl.SysKey,
        EntryAcl.UserKey,
        EntryAcl.OwnerKey,
        EntryAcl.EvaluateKey,
        PosixAcl.AccessKey,
        AttributeRules.LinkKey,
    ];

    /// <param name="ancestors">The directories below the root, from the top down.</param>
    public static string Format(IEnumerable<DirectoryRecord> ancestors) =>
        string.Join(
            ',',
            ancestors.Select(one => $"{Convert.ToString(one.Mode & Modes.Permissions, 8)}:{DigestOf(one)}")
        );

    /// <summary>Returns a digest of all that decides whom the buckets admit, or null if none has rules.</summary>
    public static string? FormatBuckets(IEnumerable<DirectoryRecord> ancestors, VidBook vid)
    {
        var rules = ancestors
            .Where(BucketSite.HasRules)
            .SelectMany(bucket => BucketSite.RuleKeys.Select(key => bucket.Attributes.GetValueOrDefault(key)))
            .ToList();
        return rules.Count == 0
            ? null
            : DigestOf($"{vid.AllowsPublicBuckets || !vid.RefusesAnonymous}\n{string.Join('\n', rules)}");
    }

    public static string[] Read(string trace) => RecycleBin.Read<string>(trace, Field)?.Split(',') ?? [];

    /// <summary>Returns an entry with its ancestors as they were. One with another digest counts as closed.</summary>
    public static AccessSite Apply(string trace, AccessSite site)
    {
        var (records, owner) = (Read(trace), site.File?.Owner ?? site.Directory.Owner);
        return site with
        {
            Way = [.. site.Way.Select((step, depth) => (AsRecorded(step.Directory, depth), step.Entry))],
            Directory = site.File is null ? site.Directory : AsRecorded(site.Directory, site.Way.Length),
        };

        DirectoryRecord AsRecorded(DirectoryRecord today, int depth)
        {
            if (records.ElementAtOrDefault(depth - 1)?.Split(':') is not [var mode, var digest])
                return today;
            return digest == DigestOf(today)
                ? today with
                {
                    Mode = (today.Mode & ~Modes.Permissions) | (Modes.TryParse(mode) ?? 0),
                }
                : today with
                {
                    Owner = today.Owner.Uid == owner.Uid ? owner : new(0, 0),
                    Mode = 0,
                    Attributes = today.Attributes.RemoveRange(AclKeys),
                };
        }
    }

    private static string DigestOf(DirectoryRecord directory)
    {
        var acls = string.Join('\n', AclKeys.Select(key => directory.Attributes.GetValueOrDefault(key)));
        return DigestOf($"{directory.Owner.Uid}:{directory.Owner.Gid}\n{acls}");
    }

    private static string DigestOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);
}
