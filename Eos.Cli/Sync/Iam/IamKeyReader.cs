using System.Text.Json.Nodes;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A working key of MinIO, with the rights that it can have in Eos.</summary>
/// <param name="Parent">The user to whom a service account belongs, or null for the key of a user.</param>
internal sealed record IamKey(string Id, string Secret, string? Parent, IamPolicy Rights)
{
    /// <summary>The expiry time in Unix seconds, or 0 for never.</summary>
    public long Expires { get; init; }

    /// <summary>The rights that the key has in MinIO, and that <see cref="Rights"/> lacks.</summary>
    public IReadOnlyList<Omission> Losses { get; init; } = [];

    public static string NameOf(string id) => $"access key {id}";
}

/// <summary>Works out what each user and service account of an export may do in MinIO.</summary>
/// <param name="signer">The id of the key with which the import reads MinIO.</param>
/// <param name="leaveOut">Receives the id of each key that is left out, and the reason.</param>
internal sealed class IamKeyReader(IamExport export, string signer, Instant now, Action<string, Omission> leaveOut)
{
    private static readonly JsonNode Everything = JsonNode.Parse(
        """{"Statement": {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}}"""
    )!;

    /// <summary>Returns the keys of the users, and then those of the service accounts.</summary>
    public List<IamKey> Read()
    {
        foreach (var name in export.ExternalUsers.Keys.Order(StringComparer.Ordinal))
            leaveOut(
                name,
                new(IamKinds.External, "left out, because this user of LDAP or OpenID Connect has no secret")
            );

        var users = export.Users.Keys.Order(StringComparer.Ordinal).Select(id => TryRead(id, ReadUser));
        var accounts = export.ServiceAccounts.Keys.Order(StringComparer.Ordinal).Select(id => TryRead(id, ReadAccount));
        return [.. users.Concat(accounts).OfType<IamKey>()];
    }

    private static bool IsEnabled(string status) => status is "enabled" or "on";

    private static bool HasOwnPolicy(IamExport.ServiceAccount account) =>
        account.SessionPolicy is { } policy
            ? policy["Statement"] is not null || $"{policy["Version"]}".Length > 0
            : $"{account.Claims?["sa-policy"]}" != "inherited-policy";

    private IamKey? TryRead(string id, Func<string, Action<Omission>, IamKey?> read)
    {
        try
        {
            var losses = new List<Omission>();
            if (read(id, losses.Add) is not { } key)
                return null;

            var rights = key.Rights.FitToKey(losses.Add);
            if (rights.AllowsAnything)
                return key with { Rights = rights, Losses = [.. losses.Distinct()] };
            return losses.Count == 0
                ? LeaveOut(id, IamKinds.Inactive, "its policies allow nothing")
                : LeaveOut(id, IamKinds.Keys, $"none of its rights can be imported: {losses[0].Text}");
        }
        catch (EosException unsupported)
        {
            return LeaveOut(id, IamKinds.Keys, unsupported.Message);
        }
    }

    private IamKey? ReadUser(string id, Action<Omission> drop) =>
        FindInactivity(id) is { } reason
            ? LeaveOut(id, IamKinds.Inactive, reason)
            : new(id, export.Users[id].SecretKey, null, RightsOf(id, drop));

    private IamKey? ReadAccount(string id, Action<Omission> drop)
    {
        var account = export.ServiceAccounts[id];
        var (parent, expires) = (
            account.Parent,
            Math.Clamp(account.Expiration?.ToUnixTimeSeconds() ?? 0, 0, uint.MaxValue)
        );
        if (!IsEnabled(account.Status) || (expires > 0 && expires <= now.Seconds))
            return LeaveOut(id, IamKinds.Inactive, "it is disabled or has expired");

        // The export lacks MinIO's root user, so a key that works and is not in it must be that one.
        var isOfUser = export.Users.ContainsKey(parent);
        if (!isOfUser && (parent != signer || export.ServiceAccounts.ContainsKey(signer)))
            return LeaveOut(id, IamKinds.External, $"the export does not have the rights of its parent '{parent}'");
        if (isOfUser && FindInactivity(parent) is { } reason)
            return LeaveOut(id, IamKinds.Inactive, reason);

        var rights = isOfUser
            ? RightsOf(parent, drop)
            : new([.. new MinioPolicyReader(parent, drop).Read("the policy of root", Everything)]);
        if (HasOwnPolicy(account))
        {
            var reader = new MinioPolicyReader(parent, drop) { IsOfServiceAccount = true };
            rights = rights.Intersect(new([.. reader.Read("its own policy", account.SessionPolicy ?? [])]));
        }

        return new(id, account.SecretKey, parent, rights) { Expires = expires };
    }

    /// <summary>Returns why MinIO denies a user everything, or null if it does not.</summary>
    private string? FindInactivity(string user)
    {
        if (!IsEnabled(export.Users[user].Status))
            return $"the user '{user}' is disabled";
        return export.GroupsOf(user).FirstOrDefault(name => !IsEnabled(export.Groups[name].Status)) is { } group
            ? $"the user '{user}' is in the disabled group '{group}'"
            : null;
    }

    private IamPolicy RightsOf(string user, Action<Omission> drop)
    {
        var reader = new MinioPolicyReader(user, drop);
        return new([
            .. export.PoliciesOf(user).SelectMany(name => reader.Read($"the policy '{name}'", export.Policies[name])),
        ]);
    }

    private IamKey? LeaveOut(string id, string kind, string reason)
    {
        leaveOut(id, new(kind, $"left out, because {reason}"));
        return null;
    }
}
