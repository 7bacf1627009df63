using Eos.Api;
using Eos.Identity;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Namespace;

/// <summary>Decides which requests a restricted credential may send.</summary>
internal static class ScopeRules
{
    /// <summary>
    /// Records the activities that a request requires of a bearer with <see cref="Scopes"/>. <see cref="PathRules"/>
    /// checks them at each path that the request touches. Returns null for unlisted requests, which are denied.
    /// </summary>
    public static (IRequest Request, VirtualIdentity Who)? Narrow(
        IRequest request,
        VirtualIdentity who,
        Func<string, string> map
    )
    {
        if (who.Scopes is not { } scopes)
            return (request, who);
        return request switch
        {
            IInstanceRequest or ReadMasterLog or LeaseProtocol.Renew or Administer { Noun: "whoami" } => (request, who),
            MountProtocol.Look x when x.Needs.HasFlag(MountProtocol.Rights.Write) => (
                request,
                Writing(Activities.Upload, x.Path)
            ),
            Stat or MountProtocol.Look => (request, Needing(Activities.ReadMetadata, opensWay: true)),
            Inform or ReadAttributes or ReadAcl or MountProtocol.AskRoom => (request, Needing(Activities.ReadMetadata)),
            List or Find => (request, Needing(Activities.List)),
            OpenRead or HandleProtocol.ReadHeld or PrefetchProtocol.Prefetch => (request, Needing(Activities.Download)),
            MountProtocol.HoldLocks or MountProtocol.ReadLocks => (request, Needing(Activities.Download)),
            HoldProtocol.HoldFile x when x.Needs.HasFlag(MountProtocol.Rights.Write) => (
                request,
                Writing(Activities.Upload, x.Path)
            ),
            HoldProtocol.HoldFile x => (
                request,
                Needing(x.Needs == default ? Activities.ReadMetadata : Activities.Download)
            ),
            OpenWrite x => (request, Writing(Activities.Upload, x.Path)),
            OpenUpdate x => (request, Writing(Activities.Upload, x.Path)),
            TouchFile x => (request, Writing(Activities.Upload, x.Path)),
            HandleProtocol.UpdateHeld => (request, Needing(Activities.Upload | Activities.Delete)),
            MakeLink x => (request, Writing(Activities.Manage, x.Path)),
            MakeDirectory x when At(x.Path).HasFlag(Activities.Manage) => (request, Needing(Activities.Manage, true)),
            MakeDirectory => (request, Needing(Activities.Upload, opensWay: true)),
            RemoveFile or RemoveDirectory or RemoveTree => (request, Needing(Activities.Delete)),
            Rename x when (At(x.From) & At(x.To)).HasFlag(Activities.Delete) => (
                request,
                Needing(Activities.Manage | Activities.Delete)
            ),
            Rename x => (x with { Overwrite = false }, Needing(Activities.Manage)),
            ChangeMode or ChangeAttributes or MountProtocol.ChangeTimes => (
                request,
                Needing(Activities.UpdateMetadata)
            ),
            KeyProtocol.IKeyRequest { At.UploadOf.Length: > 0 } x => (request, Writing(Activities.Upload, x.At.Bucket)),
            WorkflowProtocol.Prepare => (request, Needing(Activities.Stage)),
            _ => null,
        };

        Activities At(string path) =>
            EosPath.Parse(map(path)).Path is { } meant ? scopes.At($"{meant}") : Activities.None;

        VirtualIdentity Needing(Activities needed, bool opensWay = false) =>
            who with
            {
                Scopes = scopes with { Needed = needed, AllowsAncestors = opensWay },
            };

        // A link may resolve to another path, so the activities allowed at the literal path are required there too.
        VirtualIdentity Writing(Activities least, string path)
        {
            var more = At(path) & (Activities.Delete | Activities.Download);
            return Needing(least | more) with { Caller = WithFlags(who.Caller, scopes, least | more) };
        }
    }

    /// <summary>
    /// Expresses activities as the flags of a token issued by the user, which never exceeds the user's rights.
    /// Directories and data servers enforce the flags, as only they see overwrites and reads of an open file. The
    /// paths restrict a later commit of the open file, whose capability has the token but not the scopes.
    /// </summary>
    private static Caller WithFlags(Caller user, Scopes scopes, Activities activities)
    {
        var reads = activities.HasFlag(Activities.Download) ? "r" : "";
        var writes = activities.HasFlag(Activities.Delete) ? "w" : "wo";
        var issuer = new TokenIssuer(user.Uid, user.Gid, user.Gids, user.Groups);
        var paths =
            from scope in scopes.All
            where scopes.At(scope.Path).HasFlag(activities)
            from path in (string[])[scope.Path, $"{scope.Path.TrimEnd('/')}/"]
            select path;
        return user with { Token = new TokenGrant(reads + writes, [.. paths], Tree: true) { Issuer = issuer } };
    }
}
