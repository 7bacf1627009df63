using Eos.Identity;
using Eos.Instance;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>s3 key ls</c>.</summary>
internal static class AccessKeyListing
{
    /// <summary>Lists the keys of the caller and the caller's teams. Root gets all, or those of <c>user</c>.</summary>
    public static AdminVerdict List(AdminFacts f)
    {
        var page = new ReportPage(f.Request);
        foreach (var id in IdsOf(f).Where(id => string.CompareOrdinal(id, page.After) > 0))
        {
            var key = StoredAccessKey.Find(f.Instance, id)!;
            if (ReportPage.Matches(f.Request, id, f.Users.KeyOwner(key.Uid)))
                page.Add(id, RecordOf(f, key), LineOf(f, key));
            else
                page.Add(id, null);
            if (page.IsFull)
                break;
        }

        return new AdminVerdict.Finished(page.ToReport());
    }

    public static AdminRecord RecordOf(AdminFacts f, StoredAccessKey key) =>
        AdminRecord
            .Empty.Add("id", key.Id)
            .Add("user", f.Users.KeyOwner(key.Uid))
            .Add("uid", $"{key.Uid}")
            .Add("gid", $"{key.Gid}")
            .Add("made", $"{key.Made}")
            .Add("limits", $"{key.Scope}")
            .Add("used", $"{key.LastUseIn(f.Instance).Time}")
            .Add("from", key.LastUseIn(f.Instance).Host)
            .Add("team", f.Users.Accounts.TeamOfKeyUid(key.Uid)?.Name ?? "")
            .Add("seen-by-former", FormerViewersOf(f, key));

    private static IEnumerable<string> IdsOf(AdminFacts f)
    {
        if ((f.Who.IsRoot ? f.Users.Uid(f.Option("user")) : f.Who.Uid) is not { } uid)
            return f.Instance.Section(AccountSections.AccessKey).Keys;

        var gids = f.Who.IsRoot ? f.Users.GroupsOf(uid) : f.Who.Gids;
        return gids.Select(gid => f.Users.Accounts.Team(gid)?.KeyUid)
            .OfType<uint>()
            .Union([uid])
            .SelectMany(owner => CredentialTable.Of(f.Instance).AccessKeyIds[owner])
            .Order(StringComparer.Ordinal);
    }

    private static string LineOf(AdminFacts f, StoredAccessKey key)
    {
        var (used, former) = (key.LastUseIn(f.Instance), FormerViewersOf(f, key));
        var from = used.Host.Length > 0 ? $" from {used.Host}" : "";
        string[] parts =
        [
            $"{key.Scope}",
            used.Time > 0 ? $"last used {DateTimeOffset.FromUnixTimeSeconds(used.Time):u}{from}" : "",
            former.Length > 0 ? $"seen by former members: {former}" : "",
        ];
        var details = string.Join(", ", parts.Where(part => part.Length > 0));
        var made = DateTimeOffset.FromUnixTimeSeconds(key.Made);
        return $"{key.Id, -22} {f.Users.KeyOwner(key.Uid), -12} {made:u} {details}".TrimEnd();
    }

    /// <summary>Names those who know the secret of a team's key, but no longer have the right to see it.</summary>
    private static string FormerViewersOf(AdminFacts f, StoredAccessKey key) =>
        string.Join(
            ',',
            from uid in key.ViewersIn(f.Instance)
            let isEntitled = f.Users.GroupsOf(uid).Add(f.Users.PrimaryGroupOf(uid)).Contains(key.Gid)
                || f.Instance[VidBook.Section, $"{uid}:root"] == "true"
            where !isEntitled || Lineage.CheckUser(uid, f.Instance) is not null
            select f.Users.DisplayName(uid)
        );
}
