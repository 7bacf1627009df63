using Eos.Client;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Architecture.OperationStructureTests;

namespace Eos.Tests.Architecture;

public sealed class UploadStructureTests
{
    private static readonly CallGraph Endpoints = new(
        typeof(Upload).Assembly,
        typeof(RelayedPut).Assembly,
        typeof(Eos.Cli.Sync.EosDirectory).Assembly
    );

    [Theory]
    [InlineData(typeof(UploadPlan), ".ctor", "UploadPlan.For")]
    [InlineData(typeof(UploadPlan), "For", "OpenWriteOperation.ChooseWayAsync")]
    [InlineData(typeof(InlineUpload), ".ctor", "OpenWriteOperation.SendReplicasAsync")]
    [InlineData(typeof(PreparedUpload), ".ctor", "OpenWriteOperation.PrepareAsync")]
    [InlineData(typeof(Fst.Capability), "set_IsHeld", "UploadRedirect.Create")]
    [InlineData(typeof(Namespace.DirectoryProtocol.OpenFile), "set_IsSmall", "OpenWriteOperation.AskToOpenAsync")]
    public void Only_the_plan_chooses_the_way(Type type, string method, string caller) =>
        Assert.Equal(
            [caller],
            CallersOf(type, method).Where(name => name != $"{type.Name}.ReadFields" && name != $"{type.Name}.Clone")
        );

    [Fact]
    public void The_plan_reads_nothing_but_its_arguments() =>
        Assert.Equal(
            ["BufferedOpens.FitsReceipt", "ChecksumStream.Knows"],
            Graph
                .Calls.Where(call => call.Caller.Type == typeof(UploadPlan) && call.Callee.Type != typeof(UploadPlan))
                .Select(call => call.Callee)
                .Where(callee =>
                    callee.Type.Assembly == typeof(UploadPlan).Assembly
                    && !callee.Name.StartsWith("get_", StringComparison.Ordinal)
                )
                .Select(callee => $"{callee}")
                .Distinct()
                .Order()
        );

    [Fact]
    public void No_endpoint_decides_whether_data_goes_with_the_request() =>
        Assert.Equal(["Upload.RunAsync", "UploadPlan.HasData"], AllCallersOf(typeof(UploadPlan), "WantsData"));

    /// <remarks>The callbacks describe, check or notify. None of them gets data or a capability.</remarks>
    [Fact]
    public void An_upload_does_not_call_back_into_its_endpoint_to_store()
    {
        Type[] types =
        [
            typeof(KeyUpload),
            typeof(PutOptions),
            typeof(Upload),
            typeof(KeyTarget),
            typeof(ReplicaSender),
        ];
        Assert.Equal(
            ["Attributes", "Condition", "MayBuffer", "OnOpened", "Refresh"],
            from field in types.SelectMany(type => type.GetFields(CallGraph.Declared))
            where field.FieldType.IsSubclassOf(typeof(Delegate)) || field.FieldType.IsInterface
            let name = field.Name.TrimStart('<').Split('>')[0]
            orderby name
            select name
        );
    }

    [Fact]
    public void There_are_two_ways() => Assert.Equal([UploadWay.Inline, UploadWay.Direct], Enum.GetValues<UploadWay>());

    [Fact]
    public void Heads_and_endpoints_send_through_the_same_links()
    {
        Assert.Equal(
            ["FileWriter.BeginAsync", "ReplicaSender.StoreAsync"],
            CallersOf(typeof(ReplicaLinks), nameof(ReplicaLinks.OpenAsync)).Order()
        );

        // The others send an inline replica, a draft to its head, and an update.
        Assert.Equal(
            ["BulkReplica", "DraftCommit", "RenewingPeers", "ReplicaChanges", "ReplicaLink"],
            AllCallersOf(typeof(IPeers), nameof(IPeers.StoreAsync)).Select(caller => caller.Split('.')[0])
        );
    }

    [Fact]
    public void An_open_has_its_public_options_and_five_groups() =>
        Assert.Equal(
            ["Earlier", "Excluded", "Intent", "Metadata", "Options", "Publication", "Replaces", "Source"],
            typeof(OpenWrite)
                .GetProperties(CallGraph.Declared)
                .Where(property => property.CanWrite)
                .Select(property => property.Name)
                .Except(["Head", "Path", "Size", "Overwrite", "Checksum"])
                .Order()
        );

    [Fact]
    public void The_metric_keeps_its_released_labels()
    {
        var open = new OpenWrite(null!, "/f", 1, true, null);
        OpenWrite[] requests =
        [
            open with
            {
                Source = new() { Bytes = new byte[1] },
            },
            open with
            {
                Size = null,
                Source = new() { Sender = UploadSender.Publisher },
            },
            open,
            open with
            {
                Size = null,
            },
        ];
        var (options, layout) = (
            RequestOptions.Parse(NoOptions).Options,
            LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32)
        );
        Assert.Equal(
            ["inline", "direct", "batch", "chain"],
            requests.Select(request => UploadMeter.LabelOf(UploadPlan.For(new(request, options, layout))))
        );
    }

    [Fact]
    public void No_replica_forwards_an_upload() =>
        Assert.Empty(CallersOf(typeof(Fst.ChainGrant), "get_Next").Except(["ChainGrant.PrintMembers"]));

    /// <remarks>Without the flag, a node of 0.7.0 forwards an upload that the head sends to all replicas.</remarks>
    [Fact]
    public void Every_operation_that_grants_an_upload_sets_the_flag_against_forwarding() =>
        Assert.Equal(
            ["Capability", "InjectOperation", "PreserveFileOperation", "ReplicaOperation", "UploadRedirect"],
            AllCallersOf(typeof(Fst.Capability), "set_FansOut").Select(caller => caller.Split('.')[0]).Distinct()
        );

    /// <remarks>The graph shows only the cycles that pass through another method.</remarks>
    [Theory]
    [InlineData(typeof(OpenWriteOperation))]
    [InlineData(typeof(Upload))]
    public void The_steps_of_an_upload_form_no_cycle(Type type)
    {
        var callees = Graph
            .Calls.Where(call => call.Caller.Type == type && call.Callee.Type == type)
            .ToLookup(call => call.Caller.Name, call => call.Callee.Name);
        Assert.NotEmpty(callees);
        Assert.All(callees, start =>
        {
            var reached = new HashSet<string>();
            for (var next = new Stack<string>(start); next.TryPop(out var method); )
                if (reached.Add(method))
                    callees[method].ToList().ForEach(next.Push);
            Assert.DoesNotContain(start.Key, reached);
        });
    }

    [Theory]
    [InlineData(typeof(Upload), "RepeatAsync", "Upload.OpenAsync Upload.RunAsync")]
    [InlineData(typeof(UploadOpen), "TryOpenAsync", "Upload.AttemptAsync Upload.OpenAsync")]
    [InlineData(typeof(Redirect), "get_IsOutdated", "Redirect.WriteFields UploadOpen.TryOpenAsync")]
    [InlineData(typeof(ReplayStream), "Rewind", "Upload.RunAsync")]
    [InlineData(typeof(UploadTarget), "TryRecover", "Upload.RunAsync")]
    [InlineData(typeof(KeyUpload), "get_Refresh", "KeyTarget.ResolveAsync KeyUpload.PrintMembers")]
    [InlineData(typeof(ReplicaSender), "SendAsync", "Upload.SendAsync")]
    [InlineData(typeof(ContentsRelay), "RunAsync", "ContentsRequests.TransferAsync")]
    [InlineData(typeof(RelayedPut), "RunAsync", "ContentsRequests.PutAsync")]
    public void Every_retry_passes_through_one_loop(Type type, string method, string callers) =>
        Assert.Equal(callers.Split(' '), AllCallersOf(type, method));

    [Fact]
    public void Only_the_commit_loop_avoids_filesystems_and_resolves_a_lost_response()
    {
        Assert.Equal(["UpdateCommit..ctor"], AllCallersOf(typeof(UpdateFaults), ".ctor"));
        Assert.Equal(["UpdateCommit.WasStoredBefore"], AllCallersOf(typeof(CommitAttempt), "WasCommittedBefore"));
    }

    [Fact]
    public void No_other_loop_surrounds_an_upload()
    {
        Type[] senders =
        [
            typeof(Upload),
            typeof(KeyUpload),
            typeof(FileJoin),
            typeof(NewObject),
            typeof(ObjectWrites),
            typeof(RelayedPut),
        ];
        var retries = Endpoints
            .CallersOf(new(typeof(Conflicts), nameof(Conflicts.RetryAsync)))
            .Concat(Endpoints.CallersOf(new(typeof(StaleBucketException), ".ctor")));
        Assert.Contains(retries, caller => caller.Type == typeof(BucketCache));
        Assert.DoesNotContain(retries, caller => senders.Contains(caller.Type));
    }

    private static IEnumerable<string> AllCallersOf(Type type, string method) =>
        Endpoints.CallersOf(new(type, method)).Select(caller => $"{caller}").Distinct().Order(StringComparer.Ordinal);
}
