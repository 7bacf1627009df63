using Eos.Client;
using Eos.Operations;
using Eos.Transfers;
using static Eos.Tests.Architecture.OperationStructureTests;

namespace Eos.Tests.Architecture;

public sealed class UploadStructureTests
{
    [Theory]
    [InlineData(typeof(UploadPlan), ".ctor", "UploadPlan.For")]
    [InlineData(typeof(UploadPlan), "For", "OpenWriteOperation.ChooseWayAsync")]
    [InlineData(typeof(InlineUpload), ".ctor", "OpenWriteOperation.SendReplicasAsync")]
    [InlineData(typeof(PreparedUpload), ".ctor", "OpenWriteOperation.PrepareAsync")]
    [InlineData(typeof(Fst.Capability), "set_IsHeld", "UploadRedirect.Create")]
    [InlineData(typeof(Namespace.DirectoryProtocol.OpenFile), "set_IsSmall", "OpenWriteOperation.AskToOpenAsync")]
    public void Only_the_plan_chooses_the_way(Type type, string method, string caller) =>
        Assert.Equal([caller], CallersOf(type, method).Where(name => name != $"{type.Name}.ReadFields"));

    [Fact]
    public void The_plan_reads_nothing_but_its_arguments() =>
        Assert.Equal(
            ["ChecksumStream.Knows", "UnstoredOpens.FitsReceipt"],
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

    /// <remarks>The two callbacks are a notification and a predicate. Neither can transfer or store anything.</remarks>
    [Fact]
    public void An_upload_does_not_call_back_into_its_endpoint()
    {
        Type[] types =
        [
            typeof(KeyUpload),
            typeof(PutOptions),
            typeof(Upload),
            typeof(KeyTarget),
            typeof(PendingObject),
            typeof(ReplicaSender),
        ];
        Assert.Equal(
            ["<Condition>k__BackingField", "<OnOpened>k__BackingField"],
            from field in types.SelectMany(type => type.GetFields(CallGraph.Declared))
            where field.FieldType.IsSubclassOf(typeof(Delegate)) || field.FieldType.IsInterface
            select field.Name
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
        Assert.Equal(
            ["RenewingPeers.StoreSmallAsync", "ReplicaLink.FinishAsync"],
            CallersOf(typeof(IPeers), nameof(IPeers.StoreAsync)).Select(WithoutInterface).Order()
        );

        static string WithoutInterface(string caller) => caller.Replace($"{typeof(IPeers).FullName}.", "");
    }

    [Fact]
    public void Only_the_code_for_format_7_follows_a_chain() =>
        Assert.Equal(
            ["UploadChain.TargetsOf"],
            CallersOf(typeof(Fst.ChainGrant), "get_Next").Except(["ChainGrant.PrintMembers"])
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

    /// <remarks>The S3 endpoint starts again once if its cached bucket is stale, to authorize the request.</remarks>
    [Fact]
    public void The_client_repeats_an_upload_in_one_loop()
    {
        Assert.Equal(["Upload.RunAsync"], CallersOf(typeof(ReplayStream), nameof(ReplayStream.Rewind)));
        Assert.Equal(["Upload.RunAsync"], CallersOf(typeof(UploadTarget), nameof(UploadTarget.TryRecover)));
        Assert.DoesNotContain("UploadOpen.OpenAsync", CallersOf(typeof(EosClient), nameof(EosClient.OpenOrStoreAsync)));

        var senders = CallersOf(typeof(Upload), "RunAsync")
            .Concat(CallersOf(typeof(PendingObject), "SendAsync"))
            .Concat(CallersOf(typeof(FileJoin), nameof(FileJoin.StoreAsync)));
        Assert.Empty(senders.Intersect(CallersOf(typeof(Conflicts), nameof(Conflicts.RetryAsync))));
    }
}
