using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Which activities each request needs of a bearer with <see cref="Scopes"/>. <see cref="PathLimits"/> asks for them at
/// each path that the request touches. What is not named here is closed to such bearers.
/// </summary>
internal static class ScopeRules
{
    /// <summary>The request as the bearer may have it, and the bearer with what it needs. Null: not at all.</summary>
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
                Scopes = scopes with { Needed = needed, OpensWay = opensWay },
            };

        // A link may lead elsewhere than the text says: what the text promises is needed there too.
        VirtualIdentity Writing(Activities least, string path)
        {
            var more = At(path) & (Activities.Delete | Activities.Download);
            return Needing(least | more) with { Caller = WithFlags(who.Caller, more) };
        }
    }

    /// <summary>
    /// Directories know whether a name is taken, and data servers who reads an open file. They are told by the flags of
    /// a token that the user has issued, which never gives more than he has.
    /// </summary>
    private static Caller WithFlags(Caller user, Activities activities)
    {
        var reads = activities.HasFlag(Activities.Download) ? "r" : "";
        var writes = activities.HasFlag(Activities.Delete) ? "w" : "wo";
        var issuer = new TokenIssuer(user.Uid, user.Gid, user.Gids, user.Groups);
        return user with { Token = new TokenGrant(reads + writes, ["/"], Tree: true) { Issuer = issuer } };
    }
}
