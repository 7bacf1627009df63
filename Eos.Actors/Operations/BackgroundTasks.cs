using System.ComponentModel;

namespace Eos.Operations;

/// <summary>
/// Tasks that an operation has started and not awaited. All run in the operation's own turns. A fault of one is thrown
/// when the next is started, or at the end.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackgroundTasks
{
    private readonly List<Task> _tasks = [];

    public void Start(Task task)
    {
        _tasks.RemoveAll(HasEnded);
        _tasks.Add(task);
    }

    /// <summary>Waits until all have ended, also those that are started meanwhile.</summary>
    public async Task WhenAllAsync()
    {
        while (_tasks.Count > 0)
        {
            await _tasks[^1];
            _tasks.RemoveAll(HasEnded);
        }
    }

    private static bool HasEnded(Task task)
    {
        if (task.IsCompleted)
            task.GetAwaiter().GetResult(); // throws its fault
        return task.IsCompleted;
    }
}
