using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Plays the steps of saves in Ann's directory, which restarts from a snapshot before every step.</summary>
public abstract class SaveScenario
{
    protected const string Top = $"{Homes}/ann/top",
        Doc = $"{Top}/doc";

    private protected LabInMemory World { get; } = new();

    private readonly Guid _mount = new MountAuthor(77).Mark(Guid.Empty);

    protected SaveScenario()
    {
        World.Mkdir(Ann, Top);
        World.Mkdir(Ann, $"{Top}/sub");
        World.Put(Ann, Doc);
    }

    private protected NamespaceInMemory Eos => World.Eos;

    protected DirectoryId TopId => new(Assert.IsType<Status>(Eos.Do(h => new Stat(h, Top))).Entry.Id);

    /// <param name="hasNoModes">Whether the client uses WebDAV.</param>
    /// <param name="isCommand">Whether the client is the <c>eos</c> command. By default, it is a mount.</param>
    protected void Play(uint uid, string steps, bool hasNoModes = false, bool isCommand = false)
    {
        foreach (var step in steps.Split("; ").Select(one => one.Split(' ')))
        {
            if (step is ["wait"])
            {
                Eos.Now += TimeSpan.FromSeconds(31);
                Eos.AddFilesystem(1);
                continue;
            }

            var snapshot = Manifests.Named("dir.snapshot")!;
            Eos.Damage(TopId, state => (DirectoryState)snapshot.Decode(snapshot.Encode(state)));
            Eos.Now += TimeSpan.FromMilliseconds(1);

            var head = Eos.Head(uid);
            if (!hasNoModes && !isCommand)
                head = head with { Op = head.Op with { Client = _mount } };
            var claim = head.Claim with { HasNoModes = hasNoModes };
            var answer = Eos.Do(RequestFor(head with { Claim = claim }, step));
            if (answer is Redirect upload)
                Assert.IsType<FstProtocol.Committed>(Eos.Commit(upload, 3));
            else
                Assert.False(answer is Refused or Unknown, $"{step[0]}: {answer}");
        }
    }

    private static IRequest RequestFor(Head head, string[] step)
    {
        var path = $"{Top}/{step[1]}";
        return step[0] switch
        {
            "put" => new OpenWrite(head, path, 3, true, null),
            "create" => new TouchFile(head, path, true, false) { NewMode = Convert.ToUInt32(step[2], 8) },
            "chmod" => new ChangeMode(head, path, Convert.ToUInt32(step[2], 8)),
            "mv" => new Rename(head, path, $"{Top}/{step[2]}", true) { IsExact = true },
            "mkdir" => new MakeDirectory(head, path, false, null),
            "rmdir" => new RemoveDirectory(head, path),
            "rm-r" => new RemoveTree(head, path),
            "ln" => new MountProtocol.MakeHardLink(head, path, $"{Top}/{step[2]}"),
            _ => new RemoveFile(head, path),
        };
    }
}
