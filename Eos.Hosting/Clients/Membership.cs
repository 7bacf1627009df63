using Akka.Actor;
using Akka.Cluster;

namespace Eos.Hosting;

/// <summary>Reads the membership of the application's cluster.</summary>
internal static class Membership
{
    /// <summary>Returns the members that are up and have the role, oldest first. An empty role matches all.</summary>
    public static List<Member> WithRole(ActorSystem system, string role) =>
        [
            .. Cluster
                .Get(system)
                .State.Members.Where(member => member.Status == MemberStatus.Up)
                .Where(member => role.Length == 0 || member.HasRole(role))
                .Order(
                    Comparer<Member>.Create(
                        (one, other) =>
                            one.Equals(other) ? 0
                            : one.IsOlderThan(other) ? -1
                            : 1
                    )
                ),
        ];

    public static Task WaitUntilUpAsync(ActorSystem system, CancellationToken cancel)
    {
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.Get(system).RegisterOnMemberUp(() => up.TrySetResult());
        return up.Task.WaitAsync(cancel);
    }
}
