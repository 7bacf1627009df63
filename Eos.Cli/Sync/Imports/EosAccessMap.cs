using System.Text;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Translates the owner, mode and attributes of an entry of EOS, without giving anybody more access.</summary>
/// <param name="defaultOwner">The owner of entries whose own is not in the map.</param>
/// <param name="widens">Whether grants to everybody are kept.</param>
internal sealed partial class EosAccessMap(OwnerMap owners, Owner defaultOwner, bool widens)
{
    public const string EvaluateKey = "sys.eval.useracl",
        MaskKey = "sys.mask";

    /// <summary>The limits of Eos for an attribute. That of the value is in bytes.</summary>
    private const int MaxKey = 255,
        MaxValue = 64 << 10;

    public static readonly string[] AclKeys = [AttributeKeys.SysAcl, AttributeKeys.UserAcl, AttributeKeys.OwnerAcl];

    /// <summary>The prefixes of attributes in which a server keeps its own records.</summary>
    private static readonly string[] RecordPrefixes = (
        "sys.app.lock sys.clone sys.dav. sys.eos. sys.fs.tracking sys.fusex. sys.import. sys.mode. sys.posix. "
        + "sys.cta.archive. sys.cta.objectstore. sys.archive.copy sys.archive.error sys.archive.file_id sys.dtrace "
        + "sys.recycle.dtrace sys.recycle.version. sys.retrieve. sys.share. sys.tmp. "
        + "sys.utrace sys.vtrace user.fusex."
    ).Split(' ');

    [GeneratedRegex("[!+]?(wo|.)")]
    private static partial Regex Flag { get; }

    [GeneratedRegex(@"\A(wo|!?[rwxmiqcaAXpt]|[!+][du])+\z")]
    private static partial Regex KnownFlags { get; }

    public static bool IsValid(string key, string value) =>
        key is { Length: <= MaxKey } and not "user."
        && key.All(AttributeKeys.Allows)
        && Encoding.UTF8.GetByteCount(value) <= MaxValue;

    /// <summary>Checks whether an import sets and removes an attribute.</summary>
    public static bool IsCopied(string key) => AttributeKeys.IsPlain(key) || IsAboutAccess(key);

    public static bool IsAboutAccess(string key) =>
        AclKeys.Contains(key) || key is EvaluateKey or AttributeKeys.Permissions;

    /// <summary>Checks whether an attribute may make Eos act, so that only the administrator sets it.</summary>
    public static bool MayAct(string key) =>
        !IsCopied(key) && !RecordPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns the entry as its copy should be, with only the attributes that are copied.</summary>
    /// <param name="isClosed">Whether the entry's permissions are unknown, so that it must be private.</param>
    public SyncEntry Apply(SyncEntry entry, bool isClosed, Action<Omission> drop)
    {
        var (uid, gid) = (owners.FindUser($"{entry.Owner.Uid}"), owners.FindGroup($"{entry.Owner.Gid}"));
        if (uid is null || gid is null)
            drop(
                new(
                    Omissions.Owners,
                    $"the map lacks its {(uid is null ? $"user {entry.Owner.Uid}" : $"group {entry.Owner.Gid}")}"
                )
            );

        // A group with fewer permissions than other users is a denial.
        var mode = entry.Mode;
        var excludesGroup = gid is null && (mode & Modes.OthersBits & ~(mode >> 3)) != 0;
        if (gid is null)
            mode &= ~Modes.GroupBits | ((mode & Modes.OthersBits) << 3);
        if ((excludesGroup && entry.Kind != LocalKind.Link) || entry.Attributes.ContainsKey(PosixAcl.AccessKey))
            Close(excludesGroup ? $"the mode for the group {entry.Owner.Gid}" : "its POSIX ACL");

        var acls = entry
            .Attributes.Where(one => AclKeys.Contains(one.Key))
            .ToDictionary(
                one => one.Key,
                one =>
                    one.Value.Split(',', StringSplitOptions.RemoveEmptyEntries)
                        .SelectMany(rule => MapRule(one.Key, rule))
                        .ToList()
            );
        var attributes = entry.Attributes.RemoveRange(entry.Attributes.Keys.Where(key => !IsCopied(key)));
        foreach (var (key, value) in attributes.Where(one => AttributeKeys.IsPlain(one.Key)))
        {
            if (IsValid(key, value))
                continue;
            attributes = attributes.Remove(key);
            drop(new(Omissions.Attributes, $"dropped the attribute '{key}', whose name or value is not allowed"));
        }

        foreach (var (key, rules) in acls)
        {
            var text = string.Join(
                ',',
                from rule in rules
                let flags = isClosed ? DenialsIn(rule.Flags) : rule.Flags
                where flags.Length > 0
                select $"{rule.Subject}:{flags}"
            );
            attributes = text.Length == 0 ? attributes.Remove(key) : attributes.SetItem(key, text);
        }

        // Outside a POSIX tree, the mode of a file counts only with this attribute.
        if (isClosed && entry.Kind == LocalKind.File)
            attributes = attributes.SetItem(AttributeKeys.Permissions, AttributeKeys.Posix);
        return entry with
        {
            Owner = new(uid ?? defaultOwner.Uid, gid ?? defaultOwner.Gid),
            Mode = isClosed ? mode & ~Modes.GroupAndOthers : mode,
            Attributes = attributes,
        };

        IEnumerable<(string Subject, string Flags)> MapRule(string key, string rule)
        {
            var (subject, flags) = (FindSubject(rule.Split(':')[..^1]), rule.Split(':')[^1]);
            if (!KnownFlags.IsMatch(flags) || (key != AttributeKeys.SysAcl && flags.AsSpan().ContainsAny('p', 't')))
                subject = null;

            var kept =
                subject is null ? ""
                : subject == "z" && !widens ? DenialsIn(flags)
                : flags;

            // Write-once access also forbids what the mode allows.
            if (
                DenialsIn(kept) != DenialsIn(flags)
                || (kept != flags && flags.Contains("wo", StringComparison.Ordinal))
            )
                Close($"the rule '{rule}'");
            else if (kept != flags)
                drop(
                    subject is null
                        ? new(Omissions.Grants, $"dropped the rule '{rule}'")
                        : new(
                            Omissions.PublicGrants,
                            $"dropped the grants of the rule '{rule}'; use --widen to copy them"
                        )
                );
            return subject is null ? [] : [(subject, kept)];
        }

        void Close(string denial)
        {
            isClosed = true;
            drop(new(Omissions.Denials, $"stays private, because {denial} cannot be copied"));
        }
    }

    private static string DenialsIn(string flags) =>
        string.Concat(Flag.Matches(flags).Select(flag => flag.Value).Where(flag => flag[0] == '!' || flag == "i"));

    private string? FindSubject(string[] fields) =>
        fields switch
        {
            ["z"] => "z",
            ["u", var user] when owners.FindUser(user) is { } uid => $"u:{uid}",
            ["g", var group] when owners.FindGroup(group) is { } gid => $"g:{gid}",
            ["egroup", var name] when owners.FindEgroup(name) is { } gid => $"g:{gid}",
            _ => null,
        };
}
