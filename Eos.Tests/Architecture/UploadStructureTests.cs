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

    /// <remarks>The second layer is the S3 endpoint, which starts again once if its cached bucket is stale.</remarks>
    [Fact]
    public void The_client_repeats_the_data_of_a_PUT_in_one_loop()
    {
        Assert.Equal(["Upload.RunAsync"], CallersOf(typeof(ReplayStream), nameof(ReplayStream.Rewind)));
        Assert.Equal(["EosClient.PutAsync", "PendingObject.SendAsync"], CallersOf(typeof(Upload), "RunAsync").Order());
        Assert.DoesNotContain("UploadOpen.OpenAsync", CallersOf(typeof(EosClient), nameof(EosClient.OpenOrStoreAsync)));

        var senders = CallersOf(typeof(PendingObject), "SendAsync").Append("PendingObject.SendAsync");
        Assert.Empty(senders.Intersect(CallersOf(typeof(Conflicts), nameof(Conflicts.RetryAsync))));
    }
}
