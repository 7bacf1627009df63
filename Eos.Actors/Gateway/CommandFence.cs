using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>
/// Ensures that a command is applied only while its path is leased. Recalls wait for the command, and each copy that
/// is sent has a deadline, in case a directory stops waiting for this gateway.
/// </summary>
internal sealed class CommandFence(DirectoryProtocol.ICommand command, CommandPin pin, OperationFacts facts)
{
    private int _unanswered;

    /// <summary>The latest deadline that was sent to the directory's last known process.</summary>
    private ProcessTime _latest;

    private NameLeases Leases => facts.Cache.Leases;

    /// <summary>Returns null if a lease on the path has expired or been recalled.</summary>
    public static CommandFence? TryCreate(
        DirectoryProtocol.ICommand command,
        ImmutableStack<HeldName> path,
        OperationFacts facts
    )
    {
        var pin = new CommandPin(path);
        return facts.Cache.Leases.TryPin(pin) ? new CommandFence(command, pin, facts) : null;
    }

    /// <summary>Returns the next copy to send. Its deadline is extended if the path is still leased.</summary>
    public IForDirectory NextCopy()
    {
        if (_latest != default)
            Leases.TryPin(pin);
        var deadline = facts.Locations.ToDirectoryTime(command.Directory, pin.Deadline);
        if (deadline.Process != _latest.Process || deadline.Time > _latest.Time)
            _latest = deadline;
        _unanswered++;
        return new TimedCommand(command, deadline);
    }

    /// <summary>Records that a copy has missed its deadline, and decides whether to send another.</summary>
    public LateCommand HandleLate(TooLate late)
    {
        facts.Locations.LearnTime(command.Directory, late.Now, Leases.Now);
        _unanswered--;
        if (Leases.Holds(pin.Path))
            return LateCommand.Resend;

        var areAllLate = late.Now.Process == _latest.Process && late.Now.Time >= _latest.Time;
        return areAllLate || _unanswered == 0 ? LateCommand.GiveUp : LateCommand.AwaitOtherCopies;
    }

    public void Release() => Leases.Release(pin);
}

internal enum LateCommand
{
    Resend,
    AwaitOtherCopies,
    GiveUp,
}
