using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests rules that apply to every directory command, including commands added later.</summary>
public class DirectoryCommandTests
{
    private const string Held = "held";

    /// <summary>
    /// The commands that name an entry, except the move commands that check and release held names themselves.
    /// </summary>
    public static TheoryData<Type> NamedCommands { get; } =
    [
        .. typeof(ICommand)
            .Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(ICommand)))
            .Where(type => !type.IsAssignableTo(typeof(IMove)) || type == typeof(CommitMove))
            .Where(type => NamesOf(type).Any()),
    ];

    [Theory]
    [MemberData(nameof(NamedCommands))]
    public void A_command_waits_while_its_name_is_held_for_an_incoming_rename(Type command)
    {
        var directory = DirectoryModel.Begun();
        directory.Ask<Done>(
            new PrepareMove(DirectoryModel.Id, directory.Call(), Held, new DirectoryId(9), IsDirectory: false, false)
        );
        foreach (var name in NamesOf(command))
            directory.Ask<Unknown>(SampleWith(command, name, directory.Call()));
        Assert.Contains(Held, directory.State.Prepared.Keys);
    }

    /// <summary>
    /// The events that name an entry. Held and vacated names are excluded, since they have no index rows.
    /// </summary>
    public static TheoryData<Type> NamedEvents { get; } =
    [
        .. typeof(IEvent)
            .Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IEvent)))
            .Where(type => type != typeof(MovePrepared) && type != typeof(MoveCancelled))
            .Where(type => type != typeof(NameVacated))
            .Where(type => NamesOf(type).Any()),
    ];

    /// <summary>Index rows are derived from the entries that an event touches.</summary>
    [Theory]
    [MemberData(nameof(NamedEvents))]
    public void An_event_touches_the_entries_that_it_names(Type type)
    {
        var e = (IEvent)Samples.Of(type, new Random(1));
        var touched = e.TouchedIn(DirectoryModel.Begun().State).Names;
        foreach (var name in NamesOf(type))
            Assert.Contains((string)type.GetProperty(name)!.GetValue(e)!, touched);
    }

    /// <summary>
    /// Replies are stored in snapshots; otherwise a retry after a restart would get a different reply.
    /// </summary>
    [Fact]
    public void A_remembered_reply_is_the_same_after_a_restart()
    {
        var types = typeof(IRememberedReply)
            .Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IRememberedReply)));
        Assert.All(types, type =>
        {
            var reply = (IReply)Samples.Of(type, new Random(1));
            var restored = EntryShapes.Remembered.Decode(EntryShapes.Remembered.Encode(reply));
            Assert.True(Samples.Same(reply, restored), $"{reply} became {restored}");
        });
    }

    public static TheoryData<Type> Messages { get; } =
    [
        .. typeof(IForDirectory)
            .Assembly.GetTypes()
            .Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IForDirectory)))
            .Where(type => type.DeclaringType != typeof(TotalsProtocol)), // TotalsRules handles these in the actor.
    ];

    [Theory]
    [MemberData(nameof(Messages))]
    public void Every_directory_message_is_handled_by_a_rule(Type type) =>
        Assert.NotNull(DirectoryModel.Begun().Tell((IForDirectory)Samples.Of(type, new Random(1))));

    /// <summary>Returns the parameters of a command or event that name entries in its directory.</summary>
    private static IEnumerable<string> NamesOf(Type type) =>
        type.GetConstructors()
            .Single()
            .GetParameters()
            .Where(parameter => parameter.ParameterType == typeof(string))
            .Select(parameter => parameter.Name!)
            .Where(name => name is "Name" or "From" or "To");

    private static ICommand SampleWith(Type command, string held, Call call)
    {
        var random = new Random(1);
        var constructor = command.GetConstructors().Single();
        var arguments = constructor
            .GetParameters()
            .Select(parameter =>
                parameter.Name == held ? Held
                : parameter.ParameterType == typeof(DirectoryId) && parameter.Name == "Directory" ? DirectoryModel.Id
                : parameter.ParameterType == typeof(Call) ? call
                : Samples.Of(parameter.ParameterType, random)
            );
        return (ICommand)constructor.Invoke([.. arguments]);
    }
}
