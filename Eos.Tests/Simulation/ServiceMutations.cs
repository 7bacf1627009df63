using Eos.Fst;
using Eos.Namespace;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using Xunit.Abstractions;

namespace Eos.Tests.Simulation;

/// <summary>
/// Mutation tests: each removes one safeguard from the services' messages; the simulation must detect it.
/// </summary>
public class ServiceMutations(ITestOutputHelper output)
{
    private const ulong MaxSeeds = 2000;

    [Fact]
    public void Dropping_a_copy_without_verifying_the_remaining_ones_is_detected() =>
        AssertDetected("good copies of", firstSeed: 602, message =>
            message is ReplicaOrder { Kind: OrderKind.Verify } order ? order with { Kind = OrderKind.Look } : message
        );

    [Fact]
    public void Attaching_a_copy_regardless_of_changes_by_other_masters_is_detected() =>
        AssertDetected("twice", firstSeed: 1354, message =>
            message is FstProtocol.AttachReplica copy ? copy with { Condition = null } : message
        );

    [Fact]
    public void Accepting_a_late_attachment_after_a_drop_is_detected() =>
        AssertDetected("has not the bytes", firstSeed: 1622, message =>
            message is FstProtocol.AttachReplica copy ? copy with { Drops = null } : message
        );

    [Fact]
    public void A_removal_that_ignores_concurrent_writes_is_detected() =>
        AssertDetected("undoes a write", firstSeed: 982, message =>
            message is DirectoryProtocol.RemoveFile removal ? removal with { Unwritten = null } : message
        );

    /// <param name="firstSeed">A seed that detects the fault. If it no longer does, the output names the next.</param>
    private void AssertDetected(string fault, ulong firstSeed, Func<object, object> tamper)
    {
        for (var seed = firstSeed; seed <= firstSeed + MaxSeeds; seed += 4)
        {
            var violation = Record.Exception(() => OpenFilesRun.Execute(seed, tamper)) as Violation;
            var headline = violation?.Message.Split('\n')[0];
            if (headline?.Contains(fault, StringComparison.Ordinal) == true)
            {
                output.WriteLine(headline);
                return;
            }
        }

        Assert.Fail("no seed notices it");
    }
}
