using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support.Files;

/// <summary>Stands in for <see cref="SweepActor"/> in the simulation.</summary>
internal sealed class SimSweep(SimServers world, SimFilesystem fs)
{
    private static readonly SweepSettings Settings = SimFilesystem.Settings.Sweep;

    private readonly IEnumerator<FoundFolder> _folders = fs.Disk.Survey().GetEnumerator();
    private readonly SimLane _lane = new(world.Loop);
    private readonly Guid _session = world.NewSession();
    private SweepState _state = SweepState.Empty;
    private bool _isDone;

    public void Start()
    {
        if (_isDone || fs.IsDead)
            return;
        Take(SweepRules.OnTick(_state, fs.Id, world.Eos.Now, Settings));
        world.Loop.After(Settings.RetryInterval, Start);
    }

    private void Take((SweepState State, ImmutableArray<SweepEffect> Effects) step)
    {
        (_state, var more) = SweepRules.GoOn(step.State, fs.Id, _session, world.Eos.Now, Settings);
        foreach (var effect in fs.IsDead ? [] : step.Effects.AddRange(more))
            Perform(effect);
    }

    private void Perform(SweepEffect effect)
    {
        switch (effect)
        {
            case SweepEffect.ReadFolder:
                _lane.Run(() => _folders.MoveNext() ? _folders.Current : false, refusal => refusal, OnFolder);
                break;
            case SweepEffect.Ask x:
                world.TellDirectory(x.Question, answer => OnOwned((FstProtocol.Owned)answer));
                break;
            case SweepEffect.Abandon x:
                world.TellDirectory(x.Open, _ => { });
                break;
            case SweepEffect.Delete x:
                fs.Handle(x.Found);
                break;
            case SweepEffect.Discard x:
                fs.Handle(new FilesystemProtocol.Leftovers(x.Opens));
                break;
            case SweepEffect.Tell x:
                fs.Handle(x.Message);
                break;
            case SweepEffect.Stop:
                _isDone = true;
                break;
            default:
                _lane.Run(() => SweepJob.Run(effect, fs.Disk), refusal => refusal, _ => { });
                break;
        }
    }

    private void OnFolder(object read)
    {
        var folder = read as FoundFolder;
        if (folder is not null && fs.Handle(SweepJob.AskIdle(folder)) is FilesystemProtocol.Idle idle)
            folder = SweepJob.OnlyIdle(folder, idle);
        Take(SweepRules.OnFolder(_state, folder, world.Eos.FilesOn(fs.Id), Settings));
    }

    private void OnOwned(FstProtocol.Owned answer)
    {
        var found = new Dictionary<FileId, DirectoryId>();
        foreach (var file in SweepRules.Unsure(_state, answer))
            if (world.Eos.FindOwner(file) is { } directory)
                found[file] = directory;
        Take(SweepRules.OnOwned(_state, answer, fs.Id, _session, found));
    }
}
