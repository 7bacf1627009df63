using Eos.Kernel;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>The Raft rules under test. Mutants override them to disable one rule.</summary>
internal class Rules
{
    public virtual Step Next(RaftState state, IInput input) => RaftStep.Next(state, input);

    public virtual RaftState Boot(RaftState state) => state;

    public virtual bool Holds(RaftState state, Instant now) => Lease.Holds(state, now);

    /// <summary>Creates, from a seed, a scenario that exposes this mutant's bug.</summary>
    public virtual Func<ulong, RaftScenario> CreateScenario => Raft.RaftScenario.Of;

    /// <summary>Whether effects run before the writes that they depend on are on disk.</summary>
    public virtual bool IgnoresBarriers => false;

    /// <summary>Returns the message as the receiver gets it. Mutants may alter it.</summary>
    public virtual IPeerMessage Deliver(IPeerMessage message, Instant now) => message;
}
