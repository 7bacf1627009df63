using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// Each message of a commit is lost in turn, and a second writer appends before the first one tries again. The change
/// is stored at most once, and its writer is told the truth or that the outcome is unknown.
/// </summary>
public class LostAnswerSimulation
{
    private const int Many = RecentUpdates.Max + 2;

    private enum Loss
    {
        /// <summary>The head's commit, so that the second writer supersedes it.</summary>
        Commit,

        /// <summary>The directory's response to the head.</summary>
        Committed,

        /// <summary>The head's response to the client.</summary>
        Response,
    }

    public static TheoryData<int, bool> Cases =>
        new()
        {
            { 1, false },
            { 2, true },
            { Many, false },
        };

    [Theory]
    [MemberData(nameof(Cases))]
    public void An_append_is_rejected_only_if_it_is_not_stored(int appends, bool renames)
    {
        foreach (var loss in Enum.GetValues<Loss>())
        {
            var run = new Run(appends, renames);
            var (error, text) = run.Play(loss, () => run.AppendAsync("A"));

            var expected = loss switch
            {
                Loss.Commit => run.IsRecorded ? Errno.Busy : Errno.TryAgain,
                Loss.Committed => Errno.None,
                _ => Errno.Communication,
            };
            var once = loss == Loss.Commit ? "" : "A";
            Assert.Equal((loss, expected, Run.Old + once + run.Appended), (loss, error, text));
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_truncation_of_a_draft_never_cuts_off_later_appends(int appends, bool renames)
    {
        foreach (var loss in Enum.GetValues<Loss>())
        {
            var run = new Run(appends, renames);
            var (error, text) = run.Play(loss, () => run.SyncAsync(handle => handle.SetLengthAsync(1, default)));

            var isKnown = run.IsRecorded || loss == Loss.Committed;
            var expected =
                loss != Loss.Commit ? Run.Old[..1] + run.Appended
                : isKnown ? Run.Old[..1]
                : Run.Old + run.Appended;
            Assert.Equal((loss, isKnown ? Errno.None : Errno.Exists, expected), (loss, error, text));
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_write_of_a_draft_is_repeated_only_if_it_may_be_missing(int appends, bool renames)
    {
        foreach (var loss in Enum.GetValues<Loss>())
        {
            var run = new Run(appends, renames);
            var (error, text) = run.Play(loss, () =>
                run.SyncAsync(handle => handle.WriteAsync(0, "W"u8.ToArray(), default))
            );

            var writes = loss == Loss.Response && !run.IsRecorded ? 2 : 1;
            Assert.Equal(
                (loss, Errno.None, $"W{Run.Old[1..]}{run.Appended}", appends + writes),
                (loss, error, text, (int)run.Stored.Content.Generation)
            );
        }
    }

    [Fact]
    public void A_draft_that_outlives_its_server_does_not_repeat_its_truncation_after_an_append()
    {
        var run = new Run(appends: 1, renames: false);

        Assert.Equal(Run.Old[..1] + run.Appended, run.PlayRestart());
    }

    private sealed class Run(int appends, bool renames)
    {
        public const string Old = "old";

        private readonly SimServers _world = new(new SimRandom(1), SimNode.GroupSize);
        private string _path = "/eos/dev/d/f";
        private Task? _secondWriter;

        /// <summary>Whether the file still lists the first writer's update, if it was committed.</summary>
        public bool IsRecorded => appends < RecentUpdates.Max;

        public string Appended => new('b', appends);

        public FileRecord Stored => _world.Find(_path)!;

        /// <returns>The first writer's error, and the contents of the file, which every replica must have.</returns>
        public (Errno Error, string Text) Play(Loss loss, Func<Task<Errno>> firstWriter)
        {
            var error = Errno.None;
            _world.Loop.Run(async () =>
            {
                await CreateAsync();
                _world.Loses = message =>
                    (loss, message) is (Loss.Commit, FstProtocol.CommitFile) or (Loss.Committed, FstProtocol.Committed)
                    && StartSecondWriter();
                _world.LosesResponse = to => loss == Loss.Response && to.Position == 0 && StartSecondWriter();

                error = await firstWriter();
                await _secondWriter!;
                await _world.Loop.PauseAsync(TimeSpan.FromSeconds(5));
            });

            var file = Stored;
            return (error, Assert.Single(file.Content.Locations.Select(fs => Read(fs, file)).Distinct()));
        }

        /// <summary>Kills a draft's server when its truncation is committed, and appends before it starts.</summary>
        /// <returns>The contents of the file after the server has dealt with the draft.</returns>
        public string PlayRestart()
        {
            _world.Loop.Run(async () =>
            {
                await CreateAsync();
                var head = _world[Stored.Content.Locations[0]];
                _world.Loses = message =>
                {
                    if (message is FstProtocol.Committed)
                        head.Kill();
                    return false;
                };
                Assert.NotEqual(Errno.None, await SyncAsync(handle => handle.SetLengthAsync(1, default)));
                _world.Loses = _ => false;

                // The draft can't be committed until the other writer has appended.
                head.Restart();
                head.Process.HasLostGateway = true;
                await _world.Loop.PauseAsync(TimeSpan.FromSeconds(1));
                Assert.Equal(Errno.None, await AppendAsync("b"));
                head.Process.HasLostGateway = false;
                await _world.Loop.PauseAsync(TimeSpan.FromSeconds(30));
            });

            var file = Stored;
            return Assert.Single(file.Content.Locations.Select(fs => Read(fs, file)).Distinct());
        }

        /// <summary>Appends in one request, as an HTTP client does.</summary>
        public Task<Errno> AppendAsync(string text)
        {
            var to = Assert.IsType<Redirect>(_world.Ask(h => new OpenUpdate(h, _path)));
            var bytes = Encoding.ASCII.GetBytes(text);
            return SendAsync(to, (body, cancel) =>
                UpdateFrames.WriteAsync(body, (long)to.Size, bytes, cancel).AsTask()
            );
        }

        /// <summary>Makes a change and syncs it, as a <c>root://</c> client does.</summary>
        public async Task<Errno> SyncAsync(Func<WriteHandle, Task<TransferRefusal?>> change)
        {
            var to = Assert.IsType<Redirect>(_world.Ask(h => new OpenUpdate(h, _path) { Opening = Opening.Handle }));
            var handles = _world[to.Locations[0]].Process.Handles;
            var (handle, refusal) = await handles.OpenAsync(to.Capability, isAgain: false, default);
            Assert.Null(refusal);
            Assert.Null(await change(handle!));
            return (await handle!.SyncAsync(default))?.Why ?? Errno.None;
        }

        private async Task CreateAsync()
        {
            var replicas = NoOptions.SetItem("sys.forced.layout", "replica").SetItem("sys.forced.nstripes", "2");
            _world.Eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
            _world.Eos.Must(h => new MakeDirectory(h, "/eos/dev/e", false, 0x1ff));
            _world.Eos.Must(h => new ChangeAttributes(h, "/eos/dev/d", replicas, "", false));
            _world.Eos.HasRoster = true;
            await _world.Loop.PauseAsync(TimeSpan.FromSeconds(1));

            var to = Assert.IsType<Redirect>(_world.Ask(h => new OpenWrite(h, _path, null, true, null)));
            var bytes = Encoding.ASCII.GetBytes(Old);
            Assert.Equal(Errno.None, await SendAsync(to, (body, cancel) => body.WriteAsync(bytes, cancel).AsTask()));
        }

        /// <summary>Returns true the first time. The second writer is faster than any retry.</summary>
        private bool StartSecondWriter()
        {
            if (_secondWriter is not null)
                return false;
            _secondWriter = WriteAsync();
            return true;

            async Task WriteAsync()
            {
                await _world.Loop.PauseAsync(TimeSpan.FromMilliseconds(1));
                for (var i = 0; i < appends; i++)
                    Assert.Equal(Errno.None, await AppendAsync("b"));
                if (!renames)
                    return;

                _world.Eos.Must(h => new Rename(h, _path, "/eos/dev/e/g", false));
                _path = "/eos/dev/e/g";
            }
        }

        private async Task<Errno> SendAsync(Redirect to, Func<Stream, CancellationToken, Task> write)
        {
            using var peers = new SimPeers(_world, () => false);
            try
            {
                await peers.StoreAsync(DraftReopenRequest.GrantOf(to.Capability), null, write, _world.Eos.Now, default);
                return Errno.None;
            }
            catch (PeerFault fault)
            {
                return fault.Why;
            }
        }

        private string Read(FsId fs, FileRecord file)
        {
            using var stored = _world[fs].Inspector.Open(file.Id, file.Open);
            var bytes = new byte[stored.Length];
            for (var at = 0; at < bytes.Length; )
                at += stored.Read(bytes.AsSpan(at), at);
            return Encoding.ASCII.GetString(bytes);
        }
    }
}
