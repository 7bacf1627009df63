using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// The uids and gids that mean different people at two sites. A mirror stores such an id with its highest bit set,
/// which no account has. A failback clears the bit again, so the owners at the first site get their files back.
/// </summary>
internal sealed class ClosedIds
{
    public const uint Bit = 1u << 31;

    private const int MaxNamed = 3;

    private static readonly Regex AclId = new(
        "(?<=(?:^|,)(?<kind>[ug]):)[0-9]+",
        RegexOptions.None,
        TimeSpan.FromSeconds(1)
    );
    private static readonly Regex GrantId = new("(?<=^|,)[0-9]+(?=:)", RegexOptions.None, TimeSpan.FromSeconds(1));

    private static readonly Regex Principals = new(
        """(?<="(?:AWS|CanonicalUser)"\s*:\s*)(?:"[^"]*"|\[[^\]]*\])""",
        RegexOptions.None,
        TimeSpan.FromSeconds(1)
    );
    private static readonly Regex PrincipalId = new(
        """(?<="|:user/)[0-9]+(?=")|(?<=:)[0-9]+(?=:root")""",
        RegexOptions.None,
        TimeSpan.FromSeconds(1)
    );

    private readonly SortedDictionary<uint, string> _uids = [];
    private readonly SortedDictionary<uint, string> _gids = [];
    private readonly AccountTable _returning;

    /// <param name="site">The other site, or null if its accounts are unknown.</param>
    /// <param name="hasFailedOver">Whether the other site may have closed ids of this one.</param>
    public ClosedIds(PeerSite? site, UserBook local, bool hasFailedOver)
    {
        _returning = hasFailedOver ? local.Accounts : AccountTable.Empty;
        if (site is null)
            return;

        foreach (var user in site.Users)
            if (local.User(user.Uid) is var name && name != user.Name && name != $"{user.Uid}")
                _uids[user.Uid] = $"uid {user.Uid} is {user.Name} there and {name} here";

        var theirs = site.Users.Select(user => (user.Name, user.Gid)).ToHashSet();
        var strangers = local
            .Accounts.Users.Where(user => !theirs.Contains((user.Name, user.Gid)))
            .ToLookup(user => user.Gid, user => user.Name);
        foreach (var (gid, group, _) in site.Groups())
        {
            var name =
                local.Group(gid) is var known && known != $"{gid}" ? known : strangers[gid].FirstOrDefault(group);
            if (name != group)
                _gids[gid] = $"gid {gid} is {group} there and {name} here";
        }
    }

    /// <summary>Lists the ids, so that a change can be detected. Empty if there are none.</summary>
    public string Signature =>
        string.Concat(_uids.Keys.Select(uid => $"u{uid}").Concat(_gids.Keys.Select(gid => $"g{gid}")));

    public bool HasUid(uint uid) => _uids.ContainsKey(uid);

    public bool HasGid(uint gid) => _gids.ContainsKey(gid);

    /// <summary>Joins the first few items, and counts the others.</summary>
    public static string Summarize(IReadOnlyCollection<string> items) =>
        string.Join(", ", items.Take(MaxNamed)) + (items.Count > MaxNamed ? $" and {items.Count - MaxNamed} more" : "");

    /// <summary>Describes the first few ids. Empty if there are none.</summary>
    public override string ToString() => Summarize([.. _uids.Values, .. _gids.Values]);

    /// <summary>Translates the ids in an entry's owner, share owner, ACLs, S3 origin, grants and policy.</summary>
    public TreeEntry Translate(TreeEntry entry)
    {
        var properties = entry.Properties;
        return entry with
        {
            LinkedBy = entry.LinkedBy.Split(':') is [var user, var group]
                ? $"{Translate(user, Uid)}:{Translate(group, Gid)}"
                : "",
            Properties = properties with
            {
                Owner = properties.Owner is { } owner ? new(Uid(owner.Uid), Gid(owner.Gid)) : null,
                Attributes = properties.Attributes.SetItems(
                    properties.Attributes.Select(one => KeyValuePair.Create(one.Key, Translate(one.Key, one.Value)))
                ),
            },
        };
    }

    private string Translate(string key, string value) =>
        key switch
        {
            EntryAcl.SysKey or EntryAcl.UserKey or EntryAcl.OwnerKey or PosixAcl.AccessKey or PosixAcl.DefaultKey =>
                AclId.Replace(value, id => Translate(id.Value, id.Groups["kind"].Value == "u" ? Uid : Gid)),
            ObjectAttributes.Grants or GrantRules.BucketKey => GrantId.Replace(value, id => Translate(id.Value, Uid)),
            ObjectAttributes.Origin when ObjectOrigin.Parse(value) is { } origin => (
                origin with
                {
                    Uid = Uid(origin.Uid),
                }
            ).Text,
            AttributeKeys.ShareOwner => Translate(value, Uid),
            RecipientEntries.Key => string.Join(':', value.Split(':').Select(id => Translate(id, Uid))),
            BucketPolicy.Key => Principals.Replace(value, list =>
                PrincipalId.Replace(list.Value, id => Translate(id.Value, Uid))
            ),
            _ => value,
        };

    private static string Translate(string text, Func<uint, uint> translate) =>
        Digits.TryParse(text, out uint id) ? $"{translate(id)}" : text;

    private uint Uid(uint uid) =>
        HasUid(uid) || (uid >= Bit && _returning.User(uid ^ Bit) is not null) ? uid ^ Bit : uid;

    private uint Gid(uint gid) =>
        HasGid(gid) || (gid >= Bit && _returning.GroupName(gid ^ Bit) is not null) ? gid ^ Bit : gid;
}
