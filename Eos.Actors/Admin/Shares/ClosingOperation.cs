using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>A valid token that covers an entry, or something below it.</summary>
/// <param name="Uid">The user among whose credentials it is listed.</param>
/// <param name="CoversMore">Whether it also covers other paths, so that closing the entry does not end it.</param>
internal sealed record CoveringToken(uint Uid, string Id, bool CoversMore);

/// <summary>Finds what <c>share close</c> changes, for that command and for the console's offer of it.</summary>
internal abstract class ClosingOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    /// <summary>Returns the entry's mode without the permissions of its group and others.</summary>
    protected static uint ClosedModeOf(AccessProbe probe)
    {
        if (probe.File is { } file)
            return file.Mode & Modes.OwnerBits;
        var mode = probe.Directory.Mode;
        var inheritance = (mode & Permission.Inherit) == 0 ? OwnershipRules.NoInheritance : 0;
        return (mode & (Modes.OwnerBits | Permission.Sticky)) | inheritance;
    }

    /// <summary>
    /// Returns the owner's ACLs that grant others access, each without those grants. Denials and the immutable flag
    /// stay, since removing them would widen access.
    /// </summary>
    protected static ImmutableSortedDictionary<string, string> ClosedAclsOf(AccessProbe probe)
    {
        var (attributes, closed) = (probe.File?.Attributes ?? probe.Directory.Attributes, NoOptions);
        foreach (var key in (string[])[EntryAcl.OwnerKey, EntryAcl.UserKey])
        {
            var rules = AclText.Parse(attributes.GetValueOrDefault(key, ""), isUser: true).Rules;
            if (rules.Any(rule => Close(rule).Grants != rule.Grants))
                closed = closed.Add(key, AclText.Write(rules.Select(Close).Where(rule => !rule.SaysNothing)));
        }

        return closed;

        AclRule Close(AclRule rule) =>
            rule.Subject == AclSubject.User && rule.Id == probe.Owner.Uid
                ? rule
                : rule with
                {
                    Grants = rule.Grants & AclFlags.Immutable,
                };
    }

    protected static bool HasOwnPermissions(AccessProbe probe) => probe.File is not { IsLink: true };

    /// <summary>Checks for a removed user's directory that the caller, as a member of its team, has in full.</summary>
    protected bool MayTakeOver(AccessProbe probe) =>
        probe.File is null
        && Admin.Users.Accounts.User(probe.Owner.Uid) is { IsRemoved: true }
        && TeamDirectory.Is(probe.Directory)
        && (probe.Directory.Mode & Permission.Sticky) == 0
        && Admin.Users.Accounts.TeamsOf(Requester.Uid).Contains(probe.Owner.Gid)
        && Decide(EntryAction.ChangeDirectory, probe.Found).IsAllowed
        && Decide(EntryAction.List, probe.Found).IsAllowed;

    /// <summary>Checks for the entry's owner or the caller, whose tokens end when the entry is closed.</summary>
    protected bool IsOwn(CoveringToken token, AccessProbe probe) =>
        token.Uid == probe.Owner.Uid || token.Uid == Requester.Uid;

    /// <summary>Finds the tokens of the owner, the caller and root. Others end with their issuer's access.</summary>
    protected async Task<Result<List<CoveringToken>>> FindTokensAsync(AccessProbe probe)
    {
        var (found, signers) = (new List<CoveringToken>(), IssuedToken.SignersOf(Facts));
        List<string>? names = null;
        foreach (var uid in new[] { probe.Owner.Uid, Requester.Uid, Caller.Root.Uid }.Distinct())
        {
            if (await IssuedToken.ReadAsync(Context, uid) is not { } tokens)
                return new(new Unknown(Op, "the tokens cannot be read: the metadata store does not respond"));
            foreach (var token in tokens.Where(token => token.IsValid(signers, Facts.Instance(), Facts.Now)))
            {
                // An older record has a path as it was typed, which can lead through symbolic links.
                names ??= [Admin.Word(0).TrimEnd('/'), .. await Finder.FindNamesAsync(probe)];
                var scope = token.Scope;
                var within = scope.Paths.Count(path => names.Exists(name => IsWithin(path, name)));
                if (within > 0 || names.Exists(name => Authorization.Covers(scope, name, probe.File is not null)))
                    found.Add(new(uid, token.Id, CoversMore: within < scope.Paths.Length));
            }
        }

        return found;

        static bool IsWithin(string path, string name) => name.Length > 0 && Scopes.IsWithin(path, name);
    }
}
