using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Defines the activities that each request requires of a bearer with <see cref="Scopes"/>. <see cref="PathLimits"/>
/// checks them at each path that the request touches. Unlisted requests are denied.
/// </summary>
internal static class ScopeRules
{
    /// <summary>Returns the restricted request and the bearer's required activities, or null to deny.</summary>
    public static (IRequest Request, VirtualIdentity Who)? Narrow(
        IRequest request,
        VirtualIdentity who,
        Scopes scopes,
        InstanceState instance
    )
    {
        return request switch
        {
            IInstanceRequest or ReadMasterLog or LeaseProtocol.Renew or Administer { Noun: "whoami" } => (request, who),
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
            EosPath.Parse(PathMap.Apply(instance, path)).Path is { } meant ? scopes.At($"{meant}") : Activities.None;

        VirtualIdentity Needing(Activities needed, bool opensWay = false) =>
            who with
            {
                Scopes = scopes with { Needed = needed, AllowsAncestors = opensWay },
            };

        // A link may resolve to another path, so the activities allowed at the literal path are required there too.
        VirtualIdentity Writing(Activities least, string path)
        {
            var more = At(path) & (Activities.Delete | Activities.Download);
            return Needing(least | more) with { Caller = WithFlags(who.Caller, more) };
        }
    }

    /// <summary>
    /// Expresses activities as the flags of a token issued by the user, which never exceeds the user's rights.
    /// Directories and data servers enforce the flags, as only they see overwrites and reads of an open file.
    /// </summary>
    private static Caller WithFlags(Caller user, Activities activities)
    {
        var reads = activities.HasFlag(Activities.Download) ? "r" : "";
        var writes = activities.HasFlag(Activities.Delete) ? "w" : "wo";
        var issuer = new TokenIssuer(user.Uid, user.Gid, user.Gids, user.Groups);
        return user with { Token = new TokenGrant(reads + writes, ["/"], Tree: true) { Issuer = issuer } };
    }
}
