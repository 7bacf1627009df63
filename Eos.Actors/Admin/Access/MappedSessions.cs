using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Admin;

/// <summary>
/// Ends console sessions together with the mapping rules that can have started them. A session does not record its
/// rule, so a rule ends the sessions of every user whom it can map to. Pure.
/// </summary>
internal static class MappedSessions
{
    /// <summary>The rules for hosts and gateways, which can let a client choose its user.</summary>
    private const string HostProtocol = "tident";

    /// <summary>The authentication methods that cannot start a session.</summary>
    private static readonly string[] WithoutSessions = ["s3", "password"];

    /// <summary>Adds the logouts to a change that removes or changes rules.</summary>
    public static Revision EndWith(Revision change, InstanceState instance, Instant now)
    {
        var rows = instance.Section(VidBook.Section).ToDictionary();
        var before = VidBook.Parse(rows);
        foreach (var (name, value) in change.Values)
        {
            if (InstanceRows.Split(name) is not (VidBook.Section, var key))
                continue;
            if (value is null)
                rows.Remove(key);
            else
                rows[key] = value;
        }

        var after = VidBook.Parse(rows);
        var changed = before
            .Maps.Keys.Union(after.Maps.Keys)
            .Where(rule => !WithoutSessions.Contains(rule.Protocol))
            .Where(rule => before.Maps.GetValueOrDefault(rule) != after.Maps.GetValueOrDefault(rule))
            .ToList();
        return changed.Count == 0
            ? change
            : CredentialRules.EndLinkedSessions(change, instance, now, uid =>
                changed.Exists(rule => Mapped(rule, uid))
            );

        bool Mapped(MapRule rule, uint uid) =>
            rule.Pattern == MapRule.ByName
                ? before.IsByName(rule.Protocol) && !after.IsByName(rule.Protocol)
                : before.Maps.TryGetValue(rule, out var ids)
                    && (rule.Protocol == HostProtocol || (ids.Uid ?? uid) == uid);
    }
}
