using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements the steps of <c>backup run</c> and <c>backup restore</c>. A request and its response are each one line of
/// <see cref="BackupJson"/>.
/// </summary>
internal static class BackupVerbs
{
    private const string Noun = "backup";

    public static readonly AdminVerb[] All =
    [
        Step("scope", step => step.ReadScopeAsync()),
        Step("list", step => step.ListAsync()),
        Step("stage", step => step.StageAsync()),
        Step("adopt", step => step.AdoptAsync()),
        Step("versions", step => step.MakeVersionsAsync()),
        Verb("accounts", AccountBackup.Export),
        Verb("load", AccountBackup.Import),
        Verb("report", ContentBackupNote.Record),
        Verb("forget", ContentBackupNote.Forget),
        new(Noun, "status", AdminRight.Administrator, f =>
            AdminVerdict.Rows(ContentBackupNote.Of(f.Instance) is { } note ? [note.ToRecord(f.Now)] : [])
        ),
    ];

    private static AdminVerb Step(string verb, Func<StepOperation, Task<object>> run) =>
        Verb(verb, f => AdminVerdict.Run(facts => new StepOperation(f, run, facts)));

    private static AdminVerb Verb(string verb, Func<AdminFacts, AdminVerdict> decide) =>
        new(Noun, verb, AdminRight.Root, f =>
            Levels.Require(Levels.SafeDefaultsFormat, f.Format, "a backup of the contents") is { } early
                ? AdminVerdict.Refuse(early)
                : decide(f)
        );

    private sealed class StepOperation(AdminFacts admin, Func<StepOperation, Task<object>> run, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        private TreeSteps? _steps;

        private BackupAdopter Adopter => new(_steps!, Facts, Context);

        public async Task<object> ListAsync() =>
            await new BackupLister(Read<BackupQuery>(), Facts, Context).ListAsync();

        public async Task<object> ReadScopeAsync()
        {
            var top = await FindTopAsync();
            var trees = new List<BackupTree>();

            // An empty change returns the newest configuration, with a snapshot that another node has just created.
            var read = await Context.AskInstanceAsync(new InstanceProtocol.Change(Facts.NewOp(), _ => Revision.None));
            if (read is not InstanceProtocol.Changed { State: var state })
                throw new EosException(Errno.TryAgain, "the metadata store does not respond");
            foreach (var (mark, tree) in TreeSnapshotTable.Of(state).Trees)
            {
                var path = await AscendAsync(new(tree.Top), []);
                if (path is not null && tree.State == TreeSnapshotState.Ready)
                    trees.Add(new($"{path}", mark.Value, tree.Find(BackupNames.Snapshot)?.Epoch ?? 0));
            }

            return new BackupScope($"{top.Path}", top.Directory.Value, Facts.Roster()!.Store ?? "", trees);
        }

        /// <summary>The arguments are the restored path, and the id of its nearest existing directory.</summary>
        public async Task<object> StageAsync()
        {
            var name = BackupNames.StagingPrefix + MirrorKeys.Digest(admin.Word(0));
            var (id, path) = await Adopter.StageAsync((await FindTopAsync()).Directory, IdIn(admin.Word(1)), name);
            return new BackupStaging(path, id.Value);
        }

        public async Task<object> AdoptAsync() => await Adopter.AdoptAsync(Read<BackupAdoption>());

        public async Task<object> MakeVersionsAsync() =>
            new BackupQuery((await Adopter.MakeVersionsAsync(IdIn(admin.Word(1)), Read<BackupEntry>())).Value);

        protected override async Task<IFinal> RunAsync()
        {
            if (Facts.Roster() is null)
                return Refuse(Errno.NotSupported, "a backup requires an instance with its own metadata store");

            _steps = new(admin.Request.Head, async _ => await run(this), Facts, TreeRules.RestoreApp);
            return await _steps.RunAsync(Context) switch
            {
                StepDone done => new Report(Op, [], [BackupJson.Write(done.Value)]),
                Refused { Why: Errno.TryAgain } busy => new Unknown(Op, busy.Text),
                var other => other,
            };
        }

        private static DirectoryId IdIn(string text) =>
            new(Digits.Parse<ulong>(text) ?? throw new EosException(Errno.Invalid, "a directory id is missing"));

        private T Read<T>()
            where T : class => BackupJson.Read<T>(admin.Word(0));

        private async Task<Place> FindTopAsync() =>
            await ResolveDirectoryIdAsync(EosPath.Root.Child("eos").Child(Facts.Settings.Instance)) is (var top, null)
                ? top
                : throw new EosException(Errno.NoEntry, $"/eos/{Facts.Settings.Instance}: no such directory");
    }
}
