using System.Globalization;
using System.Net;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>who</c> (this node's clients), <c>whoami</c> (the caller's identity) and <c>member</c> (group
/// membership).
/// </summary>
internal static class WhoVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("who", "", AdminRight.Everybody, f =>
            f.Who.Uid == VirtualIdentity.NobodyId
                ? Refuse(Errno.NotPermitted, "who: this command requires a login")
                : Who(f)
        ),
        new("whoami", "", AdminRight.Everybody, WhoAmI),
        new("member", "", AdminRight.Everybody, Member),
    ];

    private static AdminVerdict WhoAmI(AdminFacts f)
    {
        var who = f.Who;
        var uids = string.Join(',', who.Uids);
        var gids = string.Join(',', who.Gids);
        var domain =
            who.Host.IndexOf('.', StringComparison.Ordinal) is var dot and > 0 && !IPAddress.TryParse(who.Host, out _)
                ? who.Host[(dot + 1)..]
                : "localdomain";
        var line =
            $"Virtual Identity: uid={who.Uid} ({uids}) gid={who.Gid} ({gids}) [authz:{who.Protocol}]"
            + $"{(who.IsSudoer ? " sudo*" : "")} host={who.Host} domain={domain}"
            + (who.Geotag.Length > 0 ? $" geo-location={who.Geotag}" : "")
            + (who.Caller.Key.Length > 0 ? $" key={who.Caller.Key}" : "");
        var record = AdminRecord
            .Empty.Add("uid", who.Uid)
            .Add("uids", uids)
            .Add("gid", who.Gid)
            .Add("gids", gids)
            .Add("authz", who.Protocol)
            .Add("sudo", who.IsSudoer ? "true" : "false");
        string[] lines = who.Token is null ? [line] : [line, .. TokenText.Lines(who.Token)];
        if (!f.Has("names"))
            return Rows([record], lines);

        var groups = string.Join(',', who.Gids.Select(f.Users.Group));
        return Rows(
            [record.Add("user", who.Name).Add("groups", groups)],
            [.. lines, $"Names: user={who.Name} groups={groups}{(who.IsSudoer ? " (administrator)" : "")}"]
        );
    }

    private static AdminVerdict Who(AdminFacts f)
    {
        var all = !"czas".Any(o => f.Has(o.ToString()));
        var lines = new List<string>();
        var records = new List<AdminRecord>();
        var sessions = f.Sessions();
        if (all || f.Has("z") || f.Has("a"))
        {
            foreach (var protocol in sessions.GroupBy(s => s.Protocol).OrderBy(g => g.Key, StringComparer.Ordinal))
            {
                lines.Add($"auth   : {protocol.Key, -24} := {protocol.Count()} sessions");
                records.Add(AdminRecord.Empty.Add("auth", protocol.Key).Add("nsessions", (ulong)protocol.Count()));
            }
        }
        if (all || f.Has("a"))
        {
            foreach (var user in sessions.GroupBy(s => s.Uid))
            {
                lines.Add($"user   : {User(user.Key), -24} := {user.Count()} sessions");
                records.Add(AdminRecord.Empty.Add("uid", User(user.Key)).Add("nsessions", (ulong)user.Count()));
            }
        }
        if (f.Has("c") || f.Has("a"))
        {
            foreach (var s in sessions)
            {
                var idle = (ulong)s.Idle.TotalSeconds;
                lines.Add(
                    $"client : {User(s.Uid), -10}               := {s.Host, -40} ({s.Protocol, 5}) [  ] {{ "
                        + $"{s.App, -8} }} {idle}s idle time"
                );
                records.Add(
                    AdminRecord
                        .Empty.Add("client", s.Host)
                        .Add("uid", User(s.Uid))
                        .Add("auth", s.Protocol)
                        .Add("idle", idle)
                        .Add("gateway", "\"\"")
                        .Add("app", s.App)
                );
            }
        }
        if (f.Has("s"))
        {
            lines.Add($"sum(clients) : {sessions.Length}");
            records.Add(AdminRecord.Empty.Add("nclients", (ulong)sessions.Length));
        }
        return Rows(records, lines);

        string User(uint uid) => f.Has("n") ? uid.ToString(CultureInfo.InvariantCulture) : f.Users.User(uid);
    }

    /// <summary>
    /// Checks whether the caller is in an egroup. Egroups are the node's own groups, so there is no cache to refresh.
    /// </summary>
    private static AdminVerdict Member(AdminFacts f)
    {
        var group = f.Word(0);
        var user = f.Users.User(f.Who.Uid);
        var isMember = f.Who.Caller.Groups.Contains(group) ? "true" : "false";
        return Rows(
            [
                AdminRecord
                    .Empty.Add("egroup", group)
                    .Add("user", user)
                    .Add("member", isMember)
                    .Add("lifetime", (ulong)f.Settings.UsersRefresh.TotalSeconds),
            ],
            [$"egroup={group} user={user} member={isMember} lifetime={(ulong)f.Settings.UsersRefresh.TotalSeconds}"]
        );
    }
}
