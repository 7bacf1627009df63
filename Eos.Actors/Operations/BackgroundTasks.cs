using System.ComponentModel;

namespace Eos.Operations;

/// <summary>
/// Tracks tasks that an operation has started but not awaited. They all run on the operation's actor. A task's
/// exception is rethrown when the next task is started, or at the end.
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

    /// <summary>Waits for all tasks, including those that are started in the meantime.</summary>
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
            task.GetAwaiter().GetResult(); // Rethrows the task's exception.
        return task.IsCompleted;
    }
}
